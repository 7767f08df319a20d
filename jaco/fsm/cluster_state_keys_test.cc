// Tests that the cluster state passes key store commands through without
// parsing them.

#include <string>

#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/fsm/testing.h"
#include "jaco/raft/types.h"

namespace jaco::fsm {
namespace {

std::string KeysCommand() { return BeginKeysCommand(3) + "abc"; }

class ClusterStateKeysTest : public ::testing::Test {
 protected:
  ClusterStateKeysTest() { testing::ApplyNext(state_, testing::Init()); }

  void Announce(uint32_t level) {
    Command announce = testing::FromLocal();
    announce.mutable_node_announce()->set_id(1);
    announce.mutable_node_announce()->set_address("10.0.0.1:7001");
    announce.mutable_node_announce()->set_version("1.0.0");
    announce.mutable_node_announce()->set_feature_level(level);
    EXPECT_TRUE(testing::ApplyNext(state_, announce).status.ok());
  }

  ClusterState state_ = NewClusterState();
};

TEST_F(ClusterStateKeysTest, FirstCommandIsRecordedInState) {
  EXPECT_EQ(state_.keys_since().value(), 0u);
  for (const uint64_t index : {7, 8}) {
    const auto result = state_.Apply(raft::LogIndex(index), KeysCommand());
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_TRUE(result->passed_on);
    EXPECT_EQ(state_.applied().value(), index);
    EXPECT_EQ(state_.keys_since().value(), 7u);
  }
}

TEST_F(ClusterStateKeysTest, SnapshotShowsWhetherKeysAreUsed) {
  EXPECT_FALSE(SnapshotUsesKeys(NewClusterState().TakeSnapshot()()));
  EXPECT_FALSE(SnapshotUsesKeys(state_.TakeSnapshot()()));
  ASSERT_TRUE(state_.Apply(raft::LogIndex(7), KeysCommand()).ok());
  const std::string snapshot = state_.TakeSnapshot()();
  EXPECT_TRUE(SnapshotUsesKeys(snapshot));
  EXPECT_FALSE(SnapshotUsesKeys(snapshot + "x"));
}

TEST_F(ClusterStateKeysTest, GetIntoTheLogOnceAllServersKnowThem) {
  Announce(3);
  EXPECT_EQ(CodeOf(state_.Prepare(KeysCommand(), 5).status()),
            ErrorCode::kConfigMismatch);
  Announce(4);
  const absl::StatusOr<std::string> prepared = state_.Prepare(KeysCommand(), 5);
  ASSERT_TRUE(prepared.ok()) << prepared.status();
  EXPECT_EQ(*prepared, KeysCommand());
}

// Backups from earlier builds contain only the cluster state.
TEST_F(ClusterStateKeysTest, AClusterFromABackupBeginsWithoutKeys) {
  ASSERT_TRUE(state_.Apply(raft::LogIndex(7), KeysCommand()).ok());
  ASSERT_TRUE(
      state_.BeginAnew(raft::LogIndex(1000), testing::NodeNamed(9, "node-9"), 5)
          .ok());
  EXPECT_EQ(state_.keys_since().value(), 0u);
}

TEST_F(ClusterStateKeysTest, KeysOfABackupAreANewHistory) {
  ASSERT_TRUE(state_.Apply(raft::LogIndex(7), KeysCommand()).ok());
  ASSERT_TRUE(state_
                  .BeginAnew(raft::LogIndex(1000),
                             testing::NodeNamed(9, "node-9"), 5,
                             /*has_keys=*/true)
                  .ok());
  EXPECT_EQ(state_.keys_since().value(), 1000u);
}

}  // namespace
}  // namespace jaco::fsm
