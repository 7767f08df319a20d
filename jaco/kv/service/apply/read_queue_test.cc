#include "jaco/kv/service/apply/read_queue.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/testing/manual_loop.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

class ReadQueueTest : public ::testing::Test {
 protected:
  using Errors = std::vector<std::optional<etcd::Error>>;

  void Submit(uint64_t index, bool serializable) {
    std::unique_ptr<PendingRead> read = MakePendingRead<bool>(
        nullptr, [this](const absl::StatusOr<bool>& result) {
          errors_.push_back(etcd::ErrorOf(result.status()));
        });
    read->applied = raft::LogIndex(index);
    queue_.Submit(std::move(read), serializable);
  }
  ApplyBatch NextBatch() {
    ApplyBatch batch;
    queue_.Feed(batch);
    return batch;
  }

  testing::ManualLoop loop_;
  Errors errors_;
  ReadQueue::Progress progress_;
  std::vector<ReadQueue::ReadIndexDone> checks_;
  ReadQueue queue_{{.clock = &loop_, .loop = &loop_},
                   {.check_serving = [] { return absl::OkStatus(); },
                    .read_index =
                        [this](ReadQueue::ReadIndexDone done) {
                          checks_.push_back(std::move(done));
                        },
                    .progress = [this] { return progress_; },
                    .schedule = [] {}}};
};

TEST_F(ReadQueueTest, OnlyEarlierReadsShareAQuorumCheck) {
  Submit(0, /*serializable=*/false);
  Submit(0, /*serializable=*/false);
  loop_.Run();
  Submit(0, /*serializable=*/false);
  loop_.Run();
  ASSERT_EQ(checks_.size(), 2u);
  EXPECT_TRUE(NextBatch().reads.empty());
  checks_[0](raft::LogIndex(7));
  checks_[1](MakeError(ErrorCode::kQuorumLost, "no majority"));
  const ApplyBatch batch = NextBatch();
  ASSERT_EQ(batch.reads.size(), 2u);
  EXPECT_EQ(batch.reads[1]->applied.value(), 7u);
  EXPECT_EQ(errors_, Errors{etcd::Error::kNoLeader});
}

TEST_F(ReadQueueTest, ExpiresOnlyReadsThatStillWaitForTheirIndex) {
  Submit(5, /*serializable=*/true);
  Submit(6, /*serializable=*/true);
  ApplyBatch running = NextBatch();
  progress_.batch_running = true;
  loop_.Advance(ReadQueue::kAppliedTimeout);
  queue_.Requeue(running);
  progress_ = {.applied = raft::LogIndex(5)};
  loop_.Advance(ReadQueue::kExpireEvery);
  EXPECT_EQ(errors_, Errors{etcd::Error::kTimeoutAppliedIndex});
  EXPECT_EQ(NextBatch().reads.at(0)->applied.value(), 5u);
}

TEST_F(ReadQueueTest, UnfinishedReadsStayAheadOfNewOnes) {
  Submit(1, /*serializable=*/true);
  ApplyBatch running = NextBatch();
  Submit(2, /*serializable=*/true);
  queue_.Requeue(running);
  EXPECT_EQ(NextBatch().reads.at(1)->applied.value(), 2u);
}

TEST_F(ReadQueueTest, ACancelledReadGetsNoFurtherStep) {
  Submit(1, /*serializable=*/true);
  Submit(2, /*serializable=*/true);
  ApplyBatch running = NextBatch();
  running.reads[0]->is_cancelled = [] { return true; };
  running.reads[1]->is_cancelled = [] { return false; };
  queue_.Requeue(running);
  const ApplyBatch next = NextBatch();
  ASSERT_EQ(next.reads.size(), 1u);
  EXPECT_EQ(next.reads[0]->applied.value(), 2u);
  EXPECT_EQ(errors_.size(), 1u);
}

TEST_F(ReadQueueTest, TheLimitIncludesUnconfirmedReads) {
  for (size_t i = 0; i <= ReadQueue::kReadsMax; ++i) Submit(0, i % 2 == 0);
  EXPECT_TRUE(errors_.empty());
  loop_.Run();
  EXPECT_EQ(errors_, Errors{etcd::Error::kTooManyRequests});
}

TEST_F(ReadQueueTest, AbortFailsEveryReadOfARunningBatch) {
  ApplyBatch running;
  for (auto* reads : {&running.reads, &running.answered, &running.failed}) {
    Submit(1, /*serializable=*/true);
    *reads = NextBatch().reads;
  }
  queue_.Reset();
  EXPECT_TRUE(errors_.empty());
  ReadQueue::Abort(running);
  EXPECT_EQ(errors_, Errors(3, etcd::Error::kStopped));
}

}  // namespace
}  // namespace jaco::server
