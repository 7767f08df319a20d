#include "jaco/kv/service/apply/flush_scheduler.h"

#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/testing/inline_disk.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server {
namespace {

class FlushSchedulerTest : public ::testing::Test {
 protected:
  ApplyBatch NextBatch() {
    ApplyBatch batch;
    flushes_.Feed(batch);
    return batch;
  }
  void StartDefragmenting() {
    flushes_.Defragment(
        [this](const absl::Status& status) { results_.push_back(status); });
    ApplyBatch batch = NextBatch();
    batch.begins_defragment = batch.ends_defragment = batch.defragment;
    batch.flush_job = [](env::FileSystem&) { return absl::OkStatus(); };
    flushes_.StartJob(batch);
  }

  testing::ManualLoop loop_;
  testing::InlineDisk disk_{&loop_};
  std::vector<absl::Status> results_;
  FlushScheduler flushes_{{.clock = &loop_, .loop = &loop_, .disk = &disk_},
                          {.is_open = [] { return true; },
                           .needs_space = [] { return false; },
                           .schedule = [] {}}};
};

TEST_F(FlushSchedulerTest, TheEarliestDeadlineWins) {
  flushes_.FlushEventually();
  flushes_.FlushSoon();
  flushes_.FlushEventually();
  loop_.Advance(FlushScheduler::kFlushEvery - Seconds(1));
  EXPECT_FALSE(flushes_.HasWork());
  loop_.Advance(Seconds(1));
  EXPECT_TRUE(NextBatch().flush);
  loop_.Advance(FlushScheduler::kFlushAfter);
  EXPECT_FALSE(flushes_.HasWork());
}

TEST_F(FlushSchedulerTest, IsBusyUntilABatchReportsTheResult) {
  StartDefragmenting();
  loop_.Run();
  EXPECT_EQ(results_, std::vector{absl::OkStatus()});
  EXPECT_FALSE(flushes_.IsIdle());
  EXPECT_TRUE(NextBatch().flushed.has_value());
  EXPECT_TRUE(flushes_.IsIdle());
}

TEST_F(FlushSchedulerTest, AnEarlyStepEndsADefragmentationOnlyIfItFails) {
  flushes_.Defragment(
      [this](const absl::Status& status) { results_.push_back(status); });
  for (const absl::Status& status :
       {absl::OkStatus(), absl::InternalError("")}) {
    EXPECT_TRUE(results_.empty());
    ApplyBatch batch = NextBatch();
    batch.begins_defragment = batch.defragment;
    batch.flush_job = [status](env::FileSystem&) { return status; };
    flushes_.StartJob(batch);
    loop_.Run();
  }
  EXPECT_EQ(results_, std::vector{absl::InternalError("")});
}

TEST_F(FlushSchedulerTest, ALateRequestWaitsForItsOwnDefragmentation) {
  ApplyBatch batch = NextBatch();
  flushes_.Defragment(
      [this](const absl::Status& status) { results_.push_back(status); });
  batch.begins_defragment = batch.ends_defragment = true;
  batch.flush_job = [](env::FileSystem&) { return absl::OkStatus(); };
  flushes_.StartJob(batch);
  loop_.Run();
  EXPECT_TRUE(results_.empty());
  EXPECT_TRUE(NextBatch().defragment);
}

TEST_F(FlushSchedulerTest, IgnoresAJobFromBeforeAReset) {
  StartDefragmenting();
  flushes_.Reset();
  loop_.Run();
  EXPECT_EQ(results_, std::vector{etcd::MakeError(etcd::Error::kStopped)});
  EXPECT_TRUE(flushes_.IsIdle());
}

}  // namespace
}  // namespace jaco::server
