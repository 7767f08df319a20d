// Tests a snapshot transfer in which several chunks wait for the disk.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/service/snapshot/transfer_pacer.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::server {
namespace {

class QueuedChunksTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
    options->keys.db.sizes.export_chunk_bytes = chunk_bytes_;
    if (sends_files_) options->keys.db.sizes.send_files_bytes = 0;
  }

  void StartTransfer() {
    FoundWithKeys(3);
    behind_ = static_cast<NodeNumber>(1 + Leader() % 3);
    PowerLoss(behind_);
    for (int i = 0; i < 60; ++i) {
      Put(Leader(), absl::StrCat("k", i), std::string(value_bytes_, 'v'));
    }
    RunPastFlush();
    fabric_.Cut(Leader(), behind_);
    Start(behind_);
    fabric_.HealAll();
    const std::string received = kv::StoreDir{"/data"}.received();
    for (int i = 0; !*files_[behind_]->Exists(received); ++i) {
      ASSERT_LT(i, 9000) << "the transfer waits for a second offer";
      Run(Microseconds(100));
    }
  }

  // Starts a transfer, and blocks the writing of its chunks for a second.
  void QueueChunks() {
    ASSERT_NO_FATAL_FAILURE(StartTransfer());
    processes_.at(behind_)->disk.StallUntil(env::Lane::kKeysFlush,
                                            queue_.now() + Seconds(1));
    Run(Milliseconds(900));
  }

  // Runs a transfer of files over a slow link. Returns the number of chunks
  // that are in flight when the link stops.
  int CountChunksInFlight(int64_t chunks_per_second) {
    sends_files_ = true;
    StartTransfer();
    const NodeNumber leader = Leader();
    fabric_.SetBandwidth(
        leader, behind_,
        {static_cast<int64_t>(chunk_bytes_) * chunks_per_second, 1'000'000});
    int sent = 0;
    fabric_.SetSendObserver(
        [&](NodeNumber, NodeNumber, absl::string_view frame) {
          sent += absl::StrContains(frame, ".sst") ? 1 : 0;
        });
    Run(Seconds(12) / chunks_per_second);
    fabric_.Clog(behind_, leader);
    Run(Seconds(1) / chunks_per_second + Milliseconds(70));
    sent = 0;
    fabric_.Clog(leader, behind_);
    fabric_.Release(behind_, leader);
    Run(Milliseconds(100));
    fabric_.SetSendObserver(nullptr);
    fabric_.HealAll();
    return sent;
  }

  // Returns the rate of a transfer of files after its initial burst, while a
  // client writes `write_bytes` every 30 ms, or nothing if that is 0. A slow
  // write takes most of that time.
  int64_t MeasureBytesPerSecond(size_t write_bytes, bool are_slow = true) {
    constexpr int64_t kBurstBytes = 20'000'000;
    sends_files_ = true;
    chunk_bytes_ = 1'000'000;
    value_bytes_ = 950'000;
    std::vector<Instant> sent;
    int64_t bytes = -kBurstBytes;
    fabric_.SetSendObserver(
        [&](NodeNumber, NodeNumber, absl::string_view frame) {
          if (!absl::StrContains(frame, ".sst")) return;
          bytes += std::ssize(frame);
          if (bytes > 0) sent.push_back(queue_.now());
        });
    StartTransfer();
    const NodeNumber leader = Leader();
    fabric_.SetBandwidth(leader, behind_, {400'000'000, 10'000'000});
    const auto voter = static_cast<NodeNumber>(1 + 2 + 3 - leader - behind_);
    for (int i = 0; write_bytes > 0 && i < 20; ++i) {
      if (are_slow) fabric_.Clog(leader, voter);
      PutSoon(leader, "new", std::string(write_bytes, 'v'));
      Run(Milliseconds(27));
      if (are_slow) fabric_.Release(leader, voter);
      Run(Milliseconds(3));
    }
    ExpectCatchUp();
    fabric_.SetSendObserver(nullptr);
    EXPECT_GT(bytes, 30'000'000);
    if (sent.size() < 2) return 0;
    return Seconds(bytes).nanoseconds() /
           (sent.back() - sent.front()).nanoseconds();
  }

  void ExpectCatchUp() {
    Run(Seconds(20));
    EXPECT_FALSE(processes_.at(behind_)->failed.has_value());
    ExpectSameEverywhere();
  }

  int64_t CountWarnings(absl::string_view text) {
    return std::ranges::count_if(
        processes_.at(behind_)->logger.warnings,
        [text](const auto& line) { return absl::StrContains(line, text); });
  }

  uint64_t chunk_bytes_ = 4000;
  size_t value_bytes_ = 2000;
  bool sends_files_ = false;
  NodeNumber behind_ = 0;
};

TEST_F(QueuedChunksTest, AreFetchedWhileTheDiskIsBusy) {
  chunk_bytes_ = 16'000;
  ASSERT_NO_FATAL_FAILURE(QueueChunks());
  EXPECT_EQ(At(behind_).keys().counts().revision, 1);
  fabric_.Cut(Leader(), behind_);
  Run(Seconds(1));
  EXPECT_EQ(At(behind_).keys().counts().revision, 61);
}

TEST_F(QueuedChunksTest, AreDroppedIfAnEarlierOneFails) {
  ASSERT_NO_FATAL_FAILURE(QueueChunks());
  sim::SimFileSystem& files = *files_[behind_];
  files.FailAt(files.operations() + 5, sim::SimFileSystem::Fault::kNoSpace);
  ExpectCatchUp();
}

TEST_F(QueuedChunksTest, AreDroppedIfTheLeaderChanges) {
  ASSERT_NO_FATAL_FAILURE(QueueChunks());
  const NodeNumber leader = Leader();
  PowerLoss(leader);
  Start(leader);
  ExpectCatchUp();
  EXPECT_EQ(CountWarnings("the snapshot transfer is waiting"), 0);
}

TEST_F(QueuedChunksTest, MayBePiecesOfTableFiles) {
  sends_files_ = true;
  ASSERT_NO_FATAL_FAILURE(QueueChunks());
  ExpectCatchUp();
  const auto first_table = [this](NodeNumber node) {
    const auto paths = storage::ListPaths(*files_[node], "/data/keys", ".sst");
    return storage::ReadFile(*files_[node], paths.value().at(0)).value();
  };
  EXPECT_TRUE(first_table(behind_) == first_table(Leader()));
}

TEST_F(QueuedChunksTest, AreFetchedFourAtATimeIfTheyAreFiles) {
  EXPECT_EQ(CountChunksInFlight(/*chunks_per_second=*/200), 4);
  ExpectCatchUp();
}

TEST_F(QueuedChunksTest, AreFetchedOneAtATimeOverAVerySlowLink) {
  EXPECT_EQ(CountChunksInFlight(/*chunks_per_second=*/4), 1);
  ExpectCatchUp();
}

TEST_F(QueuedChunksTest, ArePacedWhileWritesAreSlowIfTheyAreFiles) {
  const int64_t rate = MeasureBytesPerSecond(/*write_bytes=*/1);
  // The pacer only estimates the size of each chunk.
  EXPECT_LT(rate, TransferPacer::kBytesPerSecond * 5 / 4);
  EXPECT_GT(rate, TransferPacer::kBytesPerSecond / 2);
}

TEST_F(QueuedChunksTest, AreNotPacedWhileWritesAreFast) {
  EXPECT_GT(MeasureBytesPerSecond(/*write_bytes=*/1, /*are_slow=*/false),
            TransferPacer::kBytesPerSecond * 3 / 2);
}

TEST_F(QueuedChunksTest, AreFasterUnderHeavyWrites) {
  EXPECT_GT(MeasureBytesPerSecond(/*write_bytes=*/1'000'000),
            TransferPacer::kBytesPerSecond * 3 / 2);
}

TEST_F(QueuedChunksTest, AreNotPacedWithoutWrites) {
  EXPECT_GT(MeasureBytesPerSecond(/*write_bytes=*/0),
            TransferPacer::kBytesPerSecond * 3 / 2);
}

TEST_F(QueuedChunksTest, AreRowsAfterATransferOfFilesWasInterrupted) {
  sends_files_ = true;
  ASSERT_NO_FATAL_FAILURE(QueueChunks());
  fabric_.Cut(Leader(), behind_);
  Run(Milliseconds(200));
  PowerLoss(behind_);
  Start(behind_);
  fabric_.HealAll();
  ExpectCatchUp();
  EXPECT_EQ(CountWarnings("CURRENT is missing"), 0);
}

TEST_F(QueuedChunksTest, CauseOneWarningIfTheSenderCannotReadThem) {
  ASSERT_NO_FATAL_FAILURE(StartTransfer());
  processes_.at(Leader())->disk.StallUntil(env::Lane::kSnapshot,
                                           queue_.now() + Seconds(40));
  Run(Seconds(40));
  EXPECT_EQ(CountWarnings("the snapshot transfer is waiting"), 1);
  EXPECT_EQ(CountWarnings("it did not respond in time"), 1);
  ExpectCatchUp();
}

}  // namespace
}  // namespace jaco::server
