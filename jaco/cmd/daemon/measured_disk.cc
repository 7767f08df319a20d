#include "jaco/cmd/daemon/measured_disk.h"

#include <cstddef>

#include "absl/strings/match.h"
#include "jaco/kv/store/store_dir.h"

namespace jaco::cmd {
namespace {

constexpr const char* kLaneNames[env::kLaneCount] = {
    "log", "apply", "snapshot", "compute", "keys", "keys_flush"};

}  // namespace

void MeasuredDisk::Submit(env::Lane lane, Job job, Done done) {
  auto taken = std::make_shared<Duration>();
  next_->Submit(
      lane,
      [clock = clock_, taken,
       job = std::move(job)](env::FileSystem& files) mutable {
        const Instant begun = clock->Now();
        absl::Status status = job(files);
        *taken = clock->Now() - begun;
        return status;
      },
      [this, lane, taken, done = std::move(done)](absl::Status status) mutable {
        taken_[static_cast<size_t>(lane)].Add(*taken);
        done(std::move(status));
      });
}

void MeasuredDisk::Append(const env::LogAppend& append, Done done) {
  next_->Append(append, [this, begun = clock_->Now(),
                         done = std::move(done)](absl::Status status) mutable {
    if (!absl::IsUnavailable(status)) {
      taken_[static_cast<size_t>(env::Lane::kLog)].Add(clock_->Now() - begun);
    }
    done(std::move(status));
  });
}

// etcd's alert on backend commits looks for a slow disk. A whole flush would
// trigger it on any disk, because it sorts and merges many megabytes.
env::PosixFileSystem::SyncObserver MeasuredDisk::KeyStoreObserver(
    const std::string& data_dir) {
  return
      [syncs = key_store_syncs_, prefix = kv::StoreDir{data_dir}.rows() + "/"](
          absl::string_view path, Duration taken) {
        if (!absl::StartsWith(path, prefix)) return;
        const std::lock_guard lock(syncs->mutex);
        syncs->taken.Add(taken);
      };
}

void MeasuredDisk::Collect(Metrics* metrics) const {
  for (size_t lane = 0; lane < taken_.size(); ++lane) {
    metrics->push_back({.name = "jaco_disk_seconds",
                        .help = "Latency of one disk job; for the log, one "
                                "append and its sync.",
                        .kind = Metric::Kind::kHistogram,
                        .labels = {{"lane", kLaneNames[lane]}},
                        .histogram = taken_[lane]});
  }
  const std::lock_guard lock(key_store_syncs_->mutex);
  metrics->push_back({.name = "etcd_disk_backend_commit_duration_seconds",
                      .help = "Latency of one fdatasync of a key store file.",
                      .kind = Metric::Kind::kHistogram,
                      .histogram = key_store_syncs_->taken});
  metrics->push_back(
      {.name = "etcd_disk_wal_fsync_duration_seconds",
       .help = "Latency of one log append, including its sync.",
       .kind = Metric::Kind::kHistogram,
       .histogram = taken_[static_cast<size_t>(env::Lane::kLog)]});
}

}  // namespace jaco::cmd
