// Tests RaftLog::BeginAppend and EndAppend.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/raft_log.h"
#include "jaco/storage/testing/raft_log_model.h"

namespace jaco::storage {
namespace {

struct AppendedLog {
  AppendedLog() { Open(); }

  LogState Open() {
    log.reset();
    RecoveredLog recovered;
    log = RaftLog::Open(*fs, {"data/log", 16 << 10}, &recovered).value();
    return LogState::Of(recovered);
  }

  // Returns false if the log needs a call of `Write`.
  bool Append(const std::vector<raft::Persist>& batch, bool fails) const {
    const std::optional<env::LogAppend> append = log->BeginAppend(batch);
    if (!append.has_value()) return false;
    const uint64_t begin = append->offset - append->preceding.size();
    EXPECT_EQ(begin % env::LogAppend::kBlockBytes, 0u);
    EXPECT_GE(append->preceding.size(), kSyncMarkBytes);
    std::string expected(append->preceding);
    expected.resize(append->file_size - begin);
    std::string found(expected.size(), 'x');
    EXPECT_TRUE(append->file->ReadAt(begin, found.size(), found.data()).ok());
    EXPECT_TRUE(found == expected);
    EXPECT_TRUE(append->file->WriteAt(append->offset, append->data).ok());
    return log
        ->EndAppend(fails ? absl::UnavailableError("") : append->file->Sync())
        .ok();
  }

  std::vector<std::string> Files() const {
    std::vector<std::string> files;
    for (const std::string& name : LogNames(*fs)) {
      files.push_back(ReadFile(*fs, "data/log/" + name).value());
    }
    return files;
  }

  std::unique_ptr<sim::SimFileSystem> fs = NewFileSystem();
  std::unique_ptr<RaftLog> log;
};

TEST(RaftLogAppendTest, LeavesTheSameFilesAsWrite) {
  AppendedLog appended;
  AppendedLog written;
  LogState state;
  Prng prng(1);
  int appends = 0;
  for (int i = 0; i < 3000; ++i) {
    const std::vector<raft::Persist> batch = {DrawWrite(state, prng)};
    state.Apply(batch[0]);
    ASSERT_TRUE(written.log->Write(batch).ok());
    if (appended.Append(batch, /*fails=*/prng.Chance(1, 10))) {
      ++appends;
    } else {
      ASSERT_TRUE(appended.log->Write(batch).ok());
    }
    if (!prng.Chance(1, 5)) continue;
    ASSERT_TRUE(appended.log->WriteMark().ok());
    ASSERT_TRUE(appended.Files() == written.Files()) << i;
  }
  EXPECT_GT(appends, 1000);
}

TEST(RaftLogAppendTest, SurvivesPowerFailures) {
  AppendedLog appended;
  LogState state;
  Prng prng(2);
  for (int i = 0; i < 1000; ++i) {
    const std::vector<raft::Persist> batch = {DrawWrite(state, prng)};
    state.Apply(batch[0]);
    ASSERT_TRUE(appended.Append(batch, /*fails=*/prng.Chance(1, 10)) ||
                appended.log->Write(batch).ok());
    if (!prng.Chance(1, 20)) continue;
    appended.fs->Crash(prng);
    ASSERT_EQ(appended.Open(), state) << i;
  }
}

TEST(RaftLogAppendTest, AFailedSyncIsFinal) {
  AppendedLog appended;
  raft::Persist term = MakePersist({});
  term.hard_state = raft::HardState{raft::Term(1), raft::kNoNode};
  ASSERT_TRUE(appended.log->Write({term}).ok());
  const std::vector batch = {MakePersist({MakeEntry(1, 1, "a")})};
  ASSERT_TRUE(appended.log->BeginAppend(batch).has_value());
  const absl::Status failed =
      appended.log->EndAppend(absl::ResourceExhaustedError("sync"));
  EXPECT_EQ(CodeOf(failed), ErrorCode::kDiskFull);
  EXPECT_FALSE(appended.log->BeginAppend(batch).has_value());
  EXPECT_EQ(appended.log->Write(batch), failed);
}

}  // namespace
}  // namespace jaco::storage
