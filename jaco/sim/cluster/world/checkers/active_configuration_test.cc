#include "jaco/sim/cluster/world/checkers/active_configuration.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "jaco/raft/codec.h"
#include "jaco/sim/cluster/world/testing/fake_node.h"

namespace jaco::sim {
namespace {

using raft::LogIndex;
using raft::NodeId;
using raft::Term;

raft::Configuration Members(std::vector<NodeId> voters) {
  return {.voters = std::move(voters)};
}

raft::EntryPtr EntryOf(uint64_t index, const raft::Configuration& members) {
  return std::make_shared<const raft::Entry>(
      raft::Entry{{Term(1), LogIndex(index)},
                  raft::EntryKind::kConfiguration,
                  raft::EncodeConfiguration(members)});
}

class ActiveConfigurationTest : public ::testing::Test {
 protected:
  // Appends a configuration entry with `members` to the log.
  void Change(const raft::Configuration& members) {
    node_.log->Append(EntryOf(node_.log->last().index.value() + 1, members));
    node_.Follow();
  }
  void InForce(uint64_t index, const raft::Configuration& members) {
    node_.configuration = members;
    node_.view.at.configuration_index = LogIndex(index);
  }
  std::string Check() {
    checker_.Check(node_.view, findings_);
    node_.view.fresh = false;
    return findings_.first().has_value() ? findings_.first()->detail : "";
  }

  const raft::Configuration one_ = Members({NodeId(1)});
  const raft::Configuration two_ = Members({NodeId(1), NodeId(2)});
  FakeNode node_{1, {}};
  ActiveConfiguration checker_;
  Findings findings_;
};

TEST_F(ActiveConfigurationTest, TheLatestInTheLogCounts) {
  Change(one_);
  InForce(1, one_);
  EXPECT_EQ(Check(), "");
  Change(two_);
  EXPECT_EQ(Check(),
            "node 1: the active configuration is from entry 1, though entry 2 "
            "has a newer one");
}

TEST_F(ActiveConfigurationTest, ConfigurationIsDroppedWithItsEntry) {
  Change(one_);
  Change(two_);
  InForce(2, two_);
  EXPECT_EQ(Check(), "");
  node_.log->TruncateFrom(LogIndex(2));
  node_.log->Append(MakeEntry(2, 2));
  node_.Follow();
  EXPECT_EQ(Check(),
            "node 1: the active configuration is from entry 2, which is not a "
            "configuration entry");
}

TEST_F(ActiveConfigurationTest, ConfigurationMatchesItsEntry) {
  Change(one_);
  InForce(1, two_);
  EXPECT_EQ(Check(),
            "node 1: the active configuration is (1 2), not that of entry 1");
}

TEST_F(ActiveConfigurationTest, LogStartsWithCommittedConfiguration) {
  Change(one_);
  Change(two_);
  InForce(2, two_);
  for (uint64_t i = 1; i <= 2; ++i) {
    checker_.OnCommitted(*node_.log->At(LogIndex(i)));
  }
  node_.log->CompactTo(LogIndex(1));
  node_.view.at.first_configuration = &one_;
  EXPECT_EQ(Check(), "");
  node_.log->CompactTo(LogIndex(2));
  EXPECT_EQ(Check(),
            "node 1: its log starts after index 2 with (1), but at that index "
            "(1 2) was committed");
}

TEST_F(ActiveConfigurationTest, RejoinedMemberIsReset) {
  raft::Progress peer;
  peer.id = NodeId(2);
  peer.session = LogIndex(1);
  std::vector<raft::Progress>& peers = node_.peers;
  peers = {peer};
  node_.Lead(1);
  Change(two_);
  InForce(1, two_);
  EXPECT_EQ(Check(), "");
  Change(one_);
  InForce(2, one_);
  peers[0].departing = true;
  EXPECT_EQ(Check(), "");
  Change(two_);
  InForce(3, two_);
  peers[0].departing = false;
  EXPECT_EQ(Check(),
            "node 1: server 2 is a member since 3, but its leader counts from "
            "1 on");
}

}  // namespace
}  // namespace jaco::sim
