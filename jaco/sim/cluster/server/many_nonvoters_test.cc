#include <cstdint>

#include "gtest/gtest.h"
#include "jaco/sim/cluster/server/testing/test_replica.h"

namespace jaco::server {
namespace {

constexpr uint64_t kMembers = 13;

raft::Configuration WithNonvoters(const std::vector<uint64_t>& voters) {
  raft::Configuration members = Members(voters);
  for (uint64_t id = 1; id <= kMembers; ++id) {
    if (members.IsVoter(raft::NodeId(id))) continue;
    members.learners.emplace_back(id);
    members.addresses.push_back(Members({id}).addresses.front());
  }
  std::sort(members.addresses.begin(), members.addresses.end());
  return members;
}

using ManyNonvotersTest = ReplicaFixture;

TEST_F(ManyNonvotersTest, NonvoterAnnouncesItselfOnlyToVoters) {
  Start(/*trailing=*/100);
  Follow({Change(1, WithNonvoters({2, 3, 4}))}, /*commit=*/1);
  network_.sent.clear();
  replica_->SayHere();
  EXPECT_EQ(network_.sent.size(), 3);
  EXPECT_EQ(network_.sent.rbegin()->first, 4);
}

TEST_F(ManyNonvotersTest, NonvotersDoNotCheckEachOtherForClones) {
  Start(/*trailing=*/100);
  Follow({Change(1, WithNonvoters({2, 3, 4}))}, /*commit=*/1);
  for (const uint64_t peer : {9, 2}) {
    const bool votes = peer == 2;
    EXPECT_TRUE(replica_->CheckStart({peer, 1, "here"}).ok());
    EXPECT_NE(replica_->CheckStart({peer, 2, "there"}).ok(), votes);
    replica_->OnRefused(peer, "a copy");
    EXPECT_NE(replica_->refusal().empty(), votes);
  }
}

TEST_F(ManyNonvotersTest, TheLogIsKeptForARelayThatMayBeLost) {
  Start(/*trailing=*/0);
  replica_->AllowRelays();
  Follow({Change(1, WithNonvoters({1, 2, 3}))}, /*commit=*/1);
  Lead();
  for (int i = 0; i < 3; ++i) {
    Acknowledge(kMembers);
    Idle(Milliseconds(100));
  }
  const raft::Progress& peer = raft().progress()->back();
  ASSERT_TRUE(peer.relayed);
  for (int i = 0; i < 12; ++i) {
    replica_->Propose("x", [](const auto&) {});
    Settle();
    Acknowledge();
  }
  ASSERT_GT(snapshots_.List(files_)->at(0).index, peer.match + 4);
  EXPECT_LE(raft().log().start().index, peer.match);
}

}  // namespace
}  // namespace jaco::server
