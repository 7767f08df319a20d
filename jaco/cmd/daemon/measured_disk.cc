#include "jaco/cmd/daemon/measured_disk.h"

#include <cstddef>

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

void MeasuredDisk::Collect(Metrics* metrics) const {
  for (size_t lane = 0; lane < taken_.size(); ++lane) {
    metrics->push_back({.name = "jaco_disk_seconds",
                        .help = "Latency of one disk job; for the log, one "
                                "append and its fdatasync.",
                        .kind = Metric::Kind::kHistogram,
                        .labels = {{"lane", kLaneNames[lane]}},
                        .histogram = taken_[lane]});
  }
  metrics->push_back(
      {.name = "etcd_disk_wal_fsync_duration_seconds",
       .help = "Latency of one log append, including its fdatasync.",
       .kind = Metric::Kind::kHistogram,
       .histogram = taken_[static_cast<size_t>(env::Lane::kLog)]});
}

}  // namespace jaco::cmd
