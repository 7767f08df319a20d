#include "jaco/sim/cluster/lifecycle/level_rules.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {
namespace {

// Returns the violation that `command` causes as the first entry of a cluster
// whose servers support level 3.
std::string LevelViolationOf(const std::string& command) {
  raft::Entry entry;
  entry.id = {raft::Term(1), raft::LogIndex(1)};
  entry.kind = raft::EntryKind::kCommand;
  entry.data = command;
  Findings findings;
  LevelRules().Apply(
      entry, [](raft::NodeId /*id*/) { return 3u; }, findings);
  return findings.first().has_value() ? findings.first()->detail : "";
}

TEST(LevelRulesTest, ReportsACommandThatIsTooNew) {
  fsm::Command command;
  command.mutable_token_issue()->set_identity("a");
  EXPECT_EQ(LevelViolationOf(command.SerializeAsString()), "");
  command.mutable_token_issue()->set_agent(true);
  EXPECT_EQ(LevelViolationOf(command.SerializeAsString()),
            "entry 1 needs feature level 5, but the cluster is at 0");
  EXPECT_EQ(LevelOfCommand(fsm::BeginKeysCommand(0)), 4u);
}

TEST(LevelRulesTest, ReportsALevelThatAServerLacks) {
  fsm::Command command;
  command.set_identity("bootstrap");
  fsm::ClusterInit& init = *command.mutable_cluster_init();
  init.set_cluster_id("00000000-0000-4000-8000-000000000001");
  init.set_token_hash(std::string(64, 'a'));
  fsm::Node& node = *init.add_nodes();
  node.set_id(1);
  node.set_name("n1");
  node.set_address("10.0.0.1:7001");
  node.set_status(fsm::NODE_STATUS_READY);
  node.set_feature_level(3);
  EXPECT_EQ(LevelViolationOf(command.SerializeAsString()), "");
  node.set_feature_level(4);
  EXPECT_EQ(
      LevelViolationOf(command.SerializeAsString()),
      "entry 1 raises the feature level to 4, which n1 has never supported");
}

}  // namespace

}  // namespace jaco::sim
