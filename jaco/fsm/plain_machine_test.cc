#include "jaco/fsm/plain_machine.h"

#include <gtest/gtest.h>

#include <string>

namespace jaco::fsm {
namespace {

// A machine whose state is the concatenation of its commands.
class Diary final : public PlainMachine {
 public:
  std::string text;

 protected:
  absl::StatusOr<std::string> Execute(absl::string_view command) override {
    if (command.empty()) return absl::InvalidArgumentError("nothing to write");
    text += std::string(command);
    return text;
  }
  std::string Save() const override { return text; }
  bool Restore(absl::string_view bytes) override {
    text = std::string(bytes);
    return true;
  }
};

TEST(PlainMachineTest, AppliesAndRefuses) {
  Diary diary;
  const auto applied = diary.Apply(raft::LogIndex(3), "a");
  ASSERT_TRUE(applied.ok());
  EXPECT_EQ(applied->reply, "a");
  const Digest digest = diary.digest();
  const auto refused = diary.Apply(raft::LogIndex(4), "");
  ASSERT_TRUE(refused.ok());
  EXPECT_TRUE(absl::IsInvalidArgument(refused->status));
  EXPECT_EQ(diary.applied(), raft::LogIndex(4));
  EXPECT_EQ(diary.digest(), digest);
}

TEST(PlainMachineTest, ASnapshotHoldsStateAndIndex) {
  Diary diary;
  ASSERT_TRUE(diary.Apply(raft::LogIndex(7), "a").ok());
  const std::string snapshot = diary.TakeSnapshot()();
  Diary other;
  ASSERT_TRUE(other.RestoreSnapshot(snapshot).ok());
  EXPECT_EQ(other.applied(), raft::LogIndex(7));
  EXPECT_EQ(other.text, "a");
  EXPECT_EQ(other.digest(), diary.digest());
}

TEST(PlainMachineTest, RejectsCorruptSnapshots) {
  Diary diary;
  ASSERT_TRUE(diary.Apply(raft::LogIndex(7), "state").ok());
  const std::string snapshot = diary.TakeSnapshot()();
  for (size_t i = 0; i < snapshot.size(); ++i) {
    std::string damaged = snapshot;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT_TRUE(absl::IsDataLoss(Diary().RestoreSnapshot(damaged))) << i;
    EXPECT_TRUE(absl::IsDataLoss(
        Diary().RestoreSnapshot(absl::string_view(snapshot).substr(0, i))));
  }
}

TEST(PlainMachineTest, RowsHoldTheState) {
  Diary diary;
  ASSERT_TRUE(diary.Apply(raft::LogIndex(7), "a").ok());
  const auto edits = diary.TakeRowEdits();
  ASSERT_EQ(edits.size(), 1u);
  EXPECT_TRUE(diary.TakeRowEdits().empty());
  Diary other;
  ASSERT_TRUE(
      other.Load({{edits[0].first, *edits[0].second}}, raft::LogIndex(7)).ok());
  EXPECT_EQ(other.text, "a");
  EXPECT_TRUE(absl::IsDataLoss(other.Load({{"x", "y"}}, raft::LogIndex(7))));
}

}  // namespace
}  // namespace jaco::fsm
