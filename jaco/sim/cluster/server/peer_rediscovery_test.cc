// All servers restart at new addresses, so none can reach the others. They find
// each other through the retry_join addresses.

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/sim/cluster/server/testing/bootstrap_cluster.h"

namespace jaco::server {
namespace {

class PeerRediscoveryTest : public BootstrapCluster {
 protected:
  void Form(int servers) {
    expect_ = static_cast<uint32_t>(servers);
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers); ++node)
      Start(node);
    Run(Seconds(15));
    ASSERT_EQ(Members(), size_t(servers)) << AllProgress();
    ExpectAllFound();
  }
  // Cuts the power, and restarts all servers at the addresses in `moved`.
  void Move(std::map<NodeNumber, std::string> moved) {
    const auto servers = static_cast<NodeNumber>(processes_.size());
    for (NodeNumber node = 1; node <= servers; ++node) PowerLoss(node);
    moved_ = std::move(moved);
    for (NodeNumber node = 1; node <= servers; ++node) Start(node);
    Run(Seconds(30));
  }
  // Expects a leader, and that every server knows every current address.
  void ExpectAllFound() {
    ASSERT_NE(Leader(), 0);
    std::map<uint64_t, std::string> present;
    for (const auto& [node, process] : processes_) {
      present[process->server.raft()->id().value()] = AddressNow(node);
    }
    for (const auto& [node, process] : processes_) {
      for (const auto& [id, address] :
           process->server.raft()->configuration().addresses) {
        EXPECT_EQ(address, present[id.value()])
            << "as " << int{node} << " says";
      }
    }
  }
};

TEST_F(PeerRediscoveryTest, AllAddressesAreNew) {
  for (const int servers : {3, 5}) {
    SCOPED_TRACE(servers);
    NewDisks(static_cast<uint64_t>(servers));
    moved_.clear();
    Form(servers);
    std::map<NodeNumber, std::string> moved;
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers);
         ++node) {
      moved[node] = absl::StrCat("10.0.9.", int{node}, ":7001");
    }
    Move(std::move(moved));
    ExpectAllFound();
  }
}

// The only server that all others can reach is a non-voter.
TEST_F(PeerRediscoveryTest, TheyMeetThroughAMemberThatDoesNotVote) {
  Form(4);
  const auto& members = At(1).raft()->configuration();
  std::map<NodeNumber, std::string> moved;
  for (NodeNumber node = 1; node <= 4; ++node) {
    moved[node] = absl::StrCat("10.0.9.", int{node}, ":7001");
    if (!members.IsVoter(At(node).raft()->id())) retry_join_ = {node};
  }
  ASSERT_EQ(members.voters.size(), 3u);
  Move(std::move(moved));
  ExpectAllFound();
}

TEST_F(PeerRediscoveryTest, EachHasTheAddressOfAnother) {
  Form(3);
  Move({{1, AddressOf(2)}, {2, AddressOf(3)}, {3, AddressOf(1)}});
  ExpectAllFound();
}

}  // namespace
}  // namespace jaco::server
