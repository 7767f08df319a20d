#include "jaco/kv/service/snapshot/transfer_pacer.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;

class TransferPacerTest : public ::testing::Test {
 protected:
  // Takes just over 25 ms at the full rate.
  static constexpr size_t kChunkBytes =
      TransferPacer::kBytesPerSecond / 40 + 10;

  // By default, an entry has waited too long and is never applied.
  TransferPacerTest() {
    pacer_->Send(0, writes_, [] {});
    loop_.Advance(TransferPacer::kSlowAfter);
  }

  void Send(int chunks, uint64_t written) {
    writes_.bytes = written;
    for (int i = 0; i < chunks; ++i) {
      pacer_->Send(kChunkBytes, writes_, [this, offered = loop_.Now()] {
        delays_ms_.push_back((loop_.Now() - offered).nanoseconds() / 1'000'000);
      });
    }
  }
  std::vector<int64_t> DelaysMs() {
    loop_.Advance(Seconds(1));
    return std::exchange(delays_ms_, {});
  }

  testing::ManualLoop loop_;
  TransferPacer::Writes writes_ = {.appended = raft::LogIndex(1)};
  std::vector<int64_t> delays_ms_;
  std::optional<TransferPacer> pacer_{
      env::Environment{.clock = &loop_, .loop = &loop_}};
};

TEST_F(TransferPacerTest, LimitsTheRateOnlyWhileClientsWrite) {
  Send(3, /*written=*/1);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 25, 50));
  Send(3, /*written=*/1);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0));
  Send(3, /*written=*/2);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 25, 50));
}

TEST_F(TransferPacerTest, LimitsTheRateOnlyWhileWritesAreSlow) {
  Send(3, /*written=*/1);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 25, 50));
  for (uint64_t i = 2; i <= 5; ++i) {
    writes_.applied = std::exchange(writes_.appended, raft::LogIndex(i));
    Send(1, /*written=*/i);
    loop_.Advance(TransferPacer::kSlowAfter / 2);
  }
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0, 0));
  Send(3, /*written=*/6);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 25, 50));
}

TEST_F(TransferPacerTest, StaysAheadOfHeavyWrites) {
  for (uint64_t i = 1; i <= 3; ++i) Send(1, /*written=*/i * kChunkBytes / 8);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 12, 25));
  for (uint64_t i = 1; i <= 3; ++i) Send(1, /*written=*/i * kChunkBytes);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0));
}

TEST_F(TransferPacerTest, OneLargeWriteFreesSeveralChunksUpToALimit) {
  Send(6, /*written=*/kChunkBytes);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0, 0, 0, 25));
  Send(8, /*written=*/1000 * kChunkBytes);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0, 0, 0, 0, 0, 8));
}

TEST_F(TransferPacerTest, LimitsTheDelayWhenThereAreManyReceivers) {
  Send(7, /*written=*/1);
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 25, 50, 75, 100, 100, 100));
}

TEST_F(TransferPacerTest, FlushSendsEachWaitingChunkOnce) {
  Send(3, /*written=*/1);
  pacer_->Flush();
  EXPECT_THAT(DelaysMs(), ElementsAre(0, 0, 0));
}

TEST_F(TransferPacerTest, SendsNothingAfterItsDestruction) {
  Send(2, /*written=*/1);
  pacer_.reset();
  EXPECT_THAT(DelaysMs(), ElementsAre(0));
}

}  // namespace
}  // namespace jaco::server
