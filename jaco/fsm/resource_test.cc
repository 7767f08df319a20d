// Tests that the rows and the command of a resource defined only in this file
// work like those of the built-in resources.

#include "jaco/fsm/resource.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/table.h"
#include "jaco/fsm/testing.h"

namespace jaco::fsm {

// A note is a pair of strings. The command uses the same message type.
template <>
struct RowTraits<AuditDetail> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "test/note/";
  static Key KeyOf(const AuditDetail& note) { return note.key(); }
};

namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr int kNoteSet = 1000;

class NoteState final : public Resource {
 public:
  static constexpr absl::string_view kName = "note";

  explicit NoteState(Tables* tables) : notes_(tables, OnRestore::kReplaced) {}

  void AddCommands(Commands* commands) override {
    commands->Handle<AuditDetail>(
        kNoteSet,
        [this](const CommandContext& context,
               const AuditDetail& note) -> absl::StatusOr<std::string> {
          if (note.value().empty()) {
            return MakeError(ErrorCode::kValidationFailed, "an empty note");
          }
          context.Audit(AUDIT_TYPE_AUTOPILOT_SET, "note", note.key());
          return notes_.Put(note);
        });
  }

  std::string Note(const std::string& key) const {
    const AuditDetail* note = notes_.Find(key);
    return note == nullptr ? "" : note->value();
  }

 private:
  Table<AuditDetail> notes_;
};

ResourceList WithNotes() {
  ResourceList list = StateResources();
  list.push_back(
      {NoteState::kName, [](Tables* tables, const StateLimits& /*limits*/) {
         return std::unique_ptr<Resource>(std::make_unique<NoteState>(tables));
       }});
  return list;
}

std::string SetNote(const std::string& key, const std::string& value) {
  AuditDetail note;
  note.set_key(key);
  note.set_value(value);
  return CommandWith(testing::FromLocal(), kNoteSet, note).SerializeAsString();
}

ApplyResult Apply(ClusterState& state, const std::string& command) {
  auto result = state.Apply(state.applied().Next(), command);
  JACO_CHECK_MSG(result.ok(), result.status().ToString());
  return *std::move(result);
}

class ResourceTest : public ::testing::Test {
 protected:
  ResourceTest() { testing::ApplyNext(state_, testing::Init()); }

  ClusterState state_{{}, WithNotes()};
};

TEST_F(ResourceTest, ItsCommandsChangeItsRows) {
  EXPECT_TRUE(Apply(state_, SetNote("a", "first")).status.ok());
  EXPECT_EQ(state_.Get<NoteState>().Note("a"), "first");
  EXPECT_EQ(state_.audit().back().details(0).value(), "a");

  const Digest digest = state_.digest();
  EXPECT_EQ(CodeOf(Apply(state_, SetNote("a", "")).status),
            ErrorCode::kValidationFailed);
  EXPECT_EQ(state_.digest(), digest);
}

TEST_F(ResourceTest, ALeaderPutsItsCommandsIntoTheLog) {
  const auto prepared = state_.Prepare(SetNote("a", "first"), 17);
  ASSERT_TRUE(prepared.ok()) << prepared.status();
  EXPECT_TRUE(Apply(state_, *prepared).status.ok());
  EXPECT_EQ(state_.audit().back().time_unix_ms(), 17);
}

TEST_F(ResourceTest, BuildWithoutResourceRejectsIt) {
  ClusterState other = NewClusterState();
  const std::string command = SetNote("a", "first");
  EXPECT_TRUE(absl::IsFailedPrecondition(
      other.Apply(raft::LogIndex(1), command).status()));
  EXPECT_EQ(CodeOf(other.Prepare(command, 17).status()),
            ErrorCode::kConfigMismatch);
}

TEST_F(ResourceTest, SnapshotsAndStoresHaveItsRows) {
  Apply(state_, SetNote("a", "first"));
  ClusterState from_snapshot({}, WithNotes());
  ASSERT_TRUE(from_snapshot.RestoreSnapshot(state_.TakeSnapshot()()).ok());
  EXPECT_EQ(from_snapshot.Get<NoteState>().Note("a"), "first");
  EXPECT_EQ(from_snapshot.digest(), state_.digest());

  testing::RowStore store;
  store.Take(state_);
  ClusterState from_store({}, WithNotes());
  ASSERT_TRUE(from_store.Load(store.Rows(), state_.applied()).ok());
  EXPECT_EQ(from_store.Get<NoteState>().Note("a"), "first");
  EXPECT_THAT(
      std::string(
          NewClusterState().Load(store.Rows(), state_.applied()).message()),
      HasSubstr("belongs to no table"));
}

TEST_F(ResourceTest, WatchersSeeWhatChanged) {
  std::vector<std::string> seen;
  state_.OnChange("test/note/", [&seen](raft::LogIndex index,
                                        absl::Span<const RowChange> changes) {
    for (const RowChange& change : changes) {
      seen.push_back(absl::StrCat(index.value(), " ", change.key(),
                                  change.before ? " replaced" : "",
                                  change.after ? "" : " removed"));
    }
  });
  Apply(state_, SetNote("a", "first"));
  testing::ApplyNext(state_, testing::Issue("alice", 1));
  Apply(state_, SetNote("a", "second"));
  EXPECT_THAT(seen, ElementsAre("2 test/note/a", "4 test/note/a replaced"));

  seen.clear();
  EXPECT_EQ(CodeOf(Apply(state_, SetNote("a", "")).status),
            ErrorCode::kValidationFailed);
  EXPECT_THAT(seen, IsEmpty());

  // Take a snapshot of a state that never had the note.
  ClusterState other({}, WithNotes());
  testing::ApplyNext(other, testing::Init());
  ASSERT_TRUE(state_.RestoreSnapshot(other.TakeSnapshot()()).ok());
  EXPECT_THAT(seen, ElementsAre("1 test/note/a replaced removed"));
}

}  // namespace
}  // namespace jaco::fsm
