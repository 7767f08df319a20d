// Tests the scrub of a Raft log that is open.

#include "jaco/storage/file_scrub.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/raft/ready.h"
#include "jaco/raft/types.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/raft_log.h"
#include "jaco/storage/testing/raft_log_model.h"

namespace jaco::storage {
namespace {

constexpr uint64_t kEntries = 8;

class LogScrubTest : public ::testing::Test {
 protected:
  LogScrubTest() {
    const std::string data(TestOptions().segment_bytes / 2, 'x');
    for (uint64_t index = 1; index <= kEntries; ++index) {
      raft::Persist write = MakePersist({MakeEntry(1, index, data)});
      write.hard_state = raft::HardState{raft::Term(1), raft::NodeId(1)};
      EXPECT_TRUE(log_->Write({write}).ok());
    }
  }

  std::vector<std::string> Segments() {
    return *ListPaths(*fs_, directory_, ".log");
  }
  bool LooksIntact(const std::vector<std::string>& paths) {
    bool intact = true;
    for (const std::string& path : paths) {
      intact &= *SegmentLooksIntact(*fs_, path, path == paths.back());
    }
    return intact;
  }
  void CompactTo(uint64_t index) {
    ASSERT_TRUE(
        log_->CompactTo(MakeLogStart({raft::Term(1), raft::LogIndex(index)}))
            .ok());
  }

  const std::string directory_ = TestOptions().directory;
  std::unique_ptr<sim::SimFileSystem> fs_ = NewFileSystem();
  RecoveredLog recovered_;
  std::unique_ptr<RaftLog> log_ =
      *RaftLog::Open(*fs_, TestOptions(), &recovered_);
};

TEST_F(LogScrubTest, FindsAnyMissingSegment) {
  ASSERT_GT(Segments().size(), 2u);
  for (const std::string& path : Segments()) {
    SCOPED_TRACE(path);
    EXPECT_TRUE(LooksIntact(Segments()));
    ASSERT_TRUE(fs_->Rename(path, directory_ + "/moved").ok());
    EXPECT_FALSE(LooksIntact(Segments()));
    EXPECT_PRED1(IsDamage, ScrubLog(*fs_, directory_));
    ASSERT_TRUE(fs_->Rename(directory_ + "/moved", path).ok());
  }
}

TEST_F(LogScrubTest, FindsThatAllFilesAreMissing) {
  const auto paths = *ListPaths(*fs_, directory_, "");
  for (const std::string& path : paths) ASSERT_TRUE(fs_->Remove(path).ok());
  EXPECT_PRED1(IsDamage, ScrubLog(*fs_, directory_));
}

TEST_F(LogScrubTest, CompactedSegmentsAreNotMissing) {
  for (uint64_t index = 1; index <= kEntries; ++index) {
    CompactTo(index);
    EXPECT_TRUE(LooksIntact(Segments()));
    EXPECT_EQ(ScrubLog(*fs_, directory_), absl::OkStatus());
  }
}

TEST_F(LogScrubTest, RewritingRepairsALogWithoutEntries) {
  CompactTo(kEntries);
  fs_->FlipBit(Segments().back(), 20, 0);
  ASSERT_PRED1(IsDamage, ScrubLog(*fs_, directory_));
  ASSERT_TRUE(log_->ReplaceSegments().ok());
  EXPECT_EQ(ScrubLog(*fs_, directory_), absl::OkStatus());
  log_ = nullptr;
  ASSERT_TRUE(RaftLog::Open(*fs_, TestOptions(), &recovered_).ok());
  EXPECT_EQ(recovered_.log_start.index.value(), kEntries);
  EXPECT_EQ(recovered_.hard_state,
            (raft::HardState{raft::Term(1), raft::NodeId(1)}));
}

TEST_F(LogScrubTest, ReplacingSegmentsKeepsTheEntries) {
  CompactTo(kEntries - 1);
  ASSERT_TRUE(log_->ReplaceSegments().ok());
  const std::vector<std::string> segments = Segments();
  ASSERT_TRUE(log_->ReplaceSegments().ok());
  EXPECT_EQ(Segments(), segments);
  log_ = nullptr;
  ASSERT_TRUE(RaftLog::Open(*fs_, TestOptions(), &recovered_).ok());
  ASSERT_FALSE(recovered_.entries.empty());
  EXPECT_EQ(recovered_.entries.back()->id.index.value(), kEntries);
}

}  // namespace
}  // namespace jaco::storage
