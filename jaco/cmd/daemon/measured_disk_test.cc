#include "jaco/cmd/daemon/measured_disk.h"

#include <utility>

#include "gtest/gtest.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::cmd {
namespace {

class FakeClock final : public env::Clock {
 public:
  Instant Now() const override { return Instant() + passed; }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }
  Duration passed;
};

// A disk that runs each job immediately.
class DiskAtOnce final : public env::Disk {
 public:
  void Submit(env::Lane, Job job, Done done) override { done(job(files_)); }

 private:
  env::PosixFileSystem files_;
};

TEST(MeasuredDiskTest, MeasuresLatencyPerLane) {
  FakeClock clock;
  DiskAtOnce next;
  MeasuredDisk disk(&next, &clock);
  int done = 0;
  const auto work = [&](env::Lane lane, Duration taken) {
    disk.Submit(
        lane,
        [&clock, taken](env::FileSystem&) {
          clock.passed = clock.passed + taken;
          return absl::InternalError("as it was");
        },
        [&](const absl::Status& status) {
          EXPECT_EQ(status.message(), "as it was");
          ++done;
        });
  };
  work(env::Lane::kLog, Milliseconds(3));
  work(env::Lane::kLog, Milliseconds(5));
  work(env::Lane::kCompute, Seconds(1));
  EXPECT_EQ(done, 3);
  Metrics metrics;
  disk.Collect(&metrics);
  ASSERT_EQ(metrics.size(), size_t{env::kLaneCount} + 2);
  EXPECT_EQ(metrics.back().name, "etcd_disk_wal_fsync_duration_seconds");
  EXPECT_EQ(metrics.back().histogram.count(), 2u);
  EXPECT_EQ(metrics[0].labels[0].second, "log");
  EXPECT_EQ(metrics[0].histogram.count(), 2u);
  EXPECT_EQ(metrics[0].histogram.sum(), Milliseconds(8));
  EXPECT_EQ(metrics[1].histogram.count(), 0u);
  EXPECT_EQ(metrics[3].histogram.max(), Seconds(1));
}

}  // namespace
}  // namespace jaco::cmd
