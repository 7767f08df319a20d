// Tests clusters in which some servers are low on disk space.

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class LowDiskTest : public DiskKeysTest {
 protected:
  using Servers = std::set<NodeNumber>;

  void Begin(int servers) {
    FoundWithKeys(servers);
    Put(1, "k", "v");
    leader_ = Leader();
    first_ = static_cast<NodeNumber>(1 + leader_ % servers);
    second_ = static_cast<NodeNumber>(1 + first_ % servers);
  }
  // Leaves less than the reserve, and causes a flush, which notices that.
  void Squeeze(const Servers& servers) {
    for (const NodeNumber node : servers) {
      files_[node]->SetCapacity(files_[node]->used_bytes() + 35'000);
      At(node).keys().Defragment([](const absl::Status&) {});
    }
    Run(Seconds(3));
  }
  void Free(NodeNumber node) {
    files_[node]->SetCapacity(uint64_t{1} << 40);
    Run(Seconds(6));
  }
  Servers Alarmed() {
    Servers servers;
    for (const auto& [key, alarm] :
         At(Leader()).state().Get<fsm::AlarmState>().alarms()) {
      servers.insert(static_cast<NodeNumber>(alarm.node_id()));
    }
    return servers;
  }
  bool IsRefused() {
    return etcd::ErrorOf(Write(Leader(), PutOf("a", "v")).status()) ==
           etcd::Error::kNoSpace;
  }
  void ExpectLogged(NodeNumber node, const std::string& text) {
    EXPECT_THAT(processes_[node]->logger.errors,
                ::testing::Contains(::testing::HasSubstr(text)));
  }

  NodeNumber leader_ = 0;
  NodeNumber first_ = 0;  // The followers.
  NodeNumber second_ = 0;
};

TEST_F(LowDiskTest, OneFollowerFillsUpAndRecovers) {
  Begin(3);
  Squeeze({first_});
  ExpectLogged(first_, "low on disk space");
  for (int i = 0; i < 60; ++i) {
    Put(leader_, absl::StrCat("k", i), std::string(1000, 'v'));
  }
  EXPECT_EQ(Alarmed(), Servers());
  Free(first_);
  Run(Seconds(15));
  ExpectSameEverywhere();
}

TEST_F(LowDiskTest, LeaderTransfersLeadership) {
  Begin(3);
  Squeeze({leader_});
  EXPECT_NE(Leader(), leader_);
  Put(leader_, "a", "v");
}

TEST_F(LowDiskTest, AlarmLastsWhileNoQuorumHasSpace) {
  Begin(3);
  Squeeze({first_, second_});
  EXPECT_EQ(Alarmed(), Servers({first_, second_}));
  ExpectLogged(leader_, absl::StrCat("NOSPACE alarm for n", int{first_}));
  ASSERT_TRUE(At(leader_).TransferLeadership(raft::NodeId(first_)).ok());
  for (int i = 0; i < 10; ++i) {
    Run(Milliseconds(500));
    EXPECT_TRUE(IsRefused());
  }
  Free(first_);
  EXPECT_EQ(Alarmed(), Servers());
  Put(leader_, "a", "v");
}

TEST_F(LowDiskTest, StoppedServerDoesNotCountAsHavingSpace) {
  Begin(3);
  Squeeze({first_});
  PowerLoss(second_);
  Run(Seconds(2));
  EXPECT_TRUE(IsRefused());
  Start(second_);
  Run(Seconds(2));
  Put(leader_, "a", "v");
}

TEST_F(LowDiskTest, AlarmSurvivesARestartAndThenClears) {
  Begin(1);
  Squeeze({1});
  PowerLoss(1);
  Start(1);
  files_[1]->SetCapacity(files_[1]->used_bytes() + 30'000);
  Run(Seconds(6));
  EXPECT_TRUE(IsRefused());
  Free(1);
  Put(1, "a", "v");
}

TEST_F(LowDiskTest, QuotaAlarmIsNotClearedAutomatically) {
  Begin(1);
  At(1).keys().SetQuota(1);
  EXPECT_TRUE(IsRefused());
  At(1).keys().SetQuota(0);
  Squeeze({1});
  Free(1);
  EXPECT_TRUE(IsRefused());
}

}  // namespace
}  // namespace jaco::server
