// Tests that drills pass, and that each of their checks can fail.

#include "jaco/sim/cluster/lifecycle/drill.h"

#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_etcd_api.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_idle.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_operator.h"
#include "jaco/sim/cluster/lifecycle/drill_restore.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/rolling_upgrade.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/trace.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {
namespace {

class DrillChecksTest : public ::testing::Test {
 protected:
  DrillChecksTest() {
    FormCluster(drill_, cluster_);
    PutKeys(drill_, cluster_);
    AwaitQuiet(drill_, cluster_);
    VerifyData(drill_, cluster_);
    VerifyMembers(drill_, cluster_);
    EXPECT_EQ(Violated(), "");
  }

  std::string Violated() const {
    return findings_.first().has_value() ? findings_.first()->invariant : "";
  }

  Trace trace_{nullptr};
  Findings findings_;
  DrillContext drill_{{.seed = 1}, trace_, findings_};
  DrillCluster cluster_ = PlanCluster(drill_, 1, Formation::kJoinTokens);
};

TEST_F(DrillChecksTest, ReportsALostKey) {
  cluster_.data.store.Put("lost", "value", 0);
  VerifyData(drill_, cluster_);
  EXPECT_EQ(Violated(), "data_preserved");
}

TEST_F(DrillChecksTest, ReportsALostLease) {
  cluster_.data.store.Grant(1, 60);
  VerifyData(drill_, cluster_);
  EXPECT_EQ(Violated(), "data_preserved");
}

TEST_F(DrillChecksTest, ReportsARecordThatShouldBeGone) {
  AddRecord(drill_, cluster_);
  cluster_.data.records.clear();
  VerifyData(drill_, cluster_);
  EXPECT_EQ(Violated(), "data_preserved");
}

TEST_F(DrillChecksTest, ReportsAnIntermediateState) {
  const AtomicityProbe probe(drill_, cluster_.servers,
                             {.allowed = {KeyModel::Keys()}});
  drill_.site.Sleep(Seconds(1));
  EXPECT_EQ(Violated(), "data_preserved");
}

TEST_F(DrillChecksTest, ReportsAMissingRevisionJump) {
  ExpectJump(drill_, cluster_);
  EXPECT_EQ(Violated(), "revision_continuity");
}

TEST_F(DrillChecksTest, ReportsAnExtraMember) {
  AddServer(drill_, cluster_);
  cluster_.servers.pop_back();
  VerifyMembers(drill_, cluster_);
  EXPECT_EQ(Violated(), "cluster_members");
}

TEST_F(DrillChecksTest, ReportsASecondCluster) {
  cluster_.servers = {drill_.site.Allocate(cluster_.setup)};
  FormCluster(drill_, cluster_);
  EXPECT_EQ(Violated(), "one_cluster");
}

TEST_F(DrillChecksTest, ReportsAnAcceptedMistake) {
  cluster_ = PlanCluster(drill_, 1, Formation::kJoinTokens);
  drill_.site.TurnOn(cluster_.servers[0]);
  MakeMistakes(drill_, cluster_);
  EXPECT_EQ(Violated(), "operator_response");
}

TEST_F(DrillChecksTest, ReportsALeaseThatOutlivesItsDeadline) {
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(kDrillShortLease);
  grant.set_ttl(kDrillShortTtl * 9);
  drill_.client.EtcdUntilDone(cluster_.servers, "Lease/LeaseGrant", grant);
  LeaveIdle(drill_, cluster_, /*days=*/7);
  EXPECT_EQ(Violated(), "timely_expiry");
}

TEST_F(DrillChecksTest, ReportsLeakedTimers) {
  drill_.site.SetObserver([](SiteServer& node) {
    node.computer().hardware().loop.After(Seconds(100'000'000), [] {});
  });
  LeaveIdle(drill_, cluster_, /*days=*/7);
  EXPECT_EQ(Violated(), "idle_growth");
}

TEST_F(DrillChecksTest, ReportsASecondLeader) {
  drill_.site.agreement(cluster_.setup.group).leaders.rbegin()->second =
      raft::NodeId(1);
  PutKeys(drill_, cluster_);
  EXPECT_EQ(Violated(), "election_safety");
}

TEST_F(DrillChecksTest, ReportsDifferentStates) {
  drill_.site.agreement(cluster_.setup.group).digests.rbegin()->second = {};
  PutKeys(drill_, cluster_);
  EXPECT_EQ(Violated(), "state_digest");
}

TEST_F(DrillChecksTest, ReportsAnUnreadableSnapshot) {
  OpenEtcdFile(drill_, DownloadEtcdSnapshot(drill_, cluster_) + "x");
  EXPECT_EQ(Violated(), "backup_is_whole");
}

TEST_F(DrillChecksTest, ReportsAWrongStatus) {
  cluster_.learner = cluster_.servers[0];
  VerifyEtcdStatus(drill_, cluster_);
  EXPECT_EQ(Violated(), "liveness");
}

TEST_F(DrillChecksTest, ReportsAnUnknownUnstartedMember) {
  AddEtcdMember(drill_, cluster_, "http://10.9.9.1:1", /*is_learner=*/false);
  EditEtcdMembers(drill_, cluster_);
  EXPECT_EQ(Violated(), "cluster_members");
}

TEST_F(DrillChecksTest, ReportsALeaderWithoutAQuorum) {
  cluster_.servers.assign(3, NodeNumber{cluster_.servers[0]});
  ServeWithoutQuorum(drill_, cluster_);
  EXPECT_EQ(Violated(), "operator_response");
}

TEST_F(DrillChecksTest, ReportsRowsThatARestoreHasChanged) {
  RestoreWorldBackup(drill_, {.archive = DownloadArchive(drill_, cluster_,
                                                         "/v1/cluster/backup"),
                              .rows = {{"missing", ""}}});
  EXPECT_EQ(Violated(), "data_preserved");
}

TEST_F(DrillChecksTest, ReportsAnOutdatedBackup) {
  const WorldBackup backup = {
      DownloadArchive(drill_, cluster_, "/v1/cluster/backup"),
      raft::LogIndex(5)};
  EXPECT_EQ(CheckBackup(backup, raft::LogIndex(5), 2, findings_), 2);
  EXPECT_EQ(Violated(), "");
  CheckBackup(backup, raft::LogIndex(6), 2, findings_);
  EXPECT_EQ(Violated(), "backup_is_whole");
  findings_ = {};
  CheckBackup(backup, raft::LogIndex(5), 3, findings_);
  EXPECT_EQ(Violated(), "backup_is_whole");
}

class UpgradeChecksTest : public ::testing::Test {
 protected:
  // Runs the world for a while, and returns the text of its violation.
  std::string Detail(RollingUpgrade& upgrade) {
    const Instant end = world_.now() + Seconds(3);
    while (world_.now() < end && world_.Step()) {
      upgrade.AfterEvent();
    }
    return world_.findings().first().value_or(Violation()).detail;
  }

  Trace trace_{nullptr};
  World world_{/*seed=*/1, {.servers = 1, .upgrade_from = 3}, trace_};
};

TEST_F(UpgradeChecksTest, ReportsAnEarlyRelay) {
  RollingUpgrade upgrade(world_, {});
  ASSERT_EQ(Detail(upgrade), "");
  raft::Entry entry;
  entry.id = {raft::Term(1), raft::LogIndex(1)};
  upgrade.OnFrame(1, raft::EncodeMessage(raft::Relay{
                         .term = raft::Term(1),
                         .entries = {std::make_shared<raft::Entry>(entry)}}));
  EXPECT_EQ(Detail(upgrade), "node 1 sends a relay at feature level 3");
}

TEST_F(UpgradeChecksTest, ReportsAnOldBuildThatKeepsRunning) {
  RollingUpgrade upgrade(world_,
                         {{.at = Instant() + Seconds(1), .what = "upgrade"}});
  ASSERT_EQ(Detail(upgrade), "");
  world_.node(1).SetFeatureLevel(3);
  ApiClient client(world_, "client");
  client.Call(1, {"POST", "/v1/token", R"({"identity":"a"})"},
              [](const auto&) {});
  EXPECT_EQ(Detail(upgrade),
            "node 1 supports feature level 3, but runs on with newer rows");
}

TEST(LevelProbeTest, ReportsAResponseOfAnotherLevel) {
  const LevelProbe probe = {5, "", "", "accepted"};
  const ApiResponse refused = {.status = 409,
                               .body = "config_mismatch: needs feature level"};
  EXPECT_TRUE(probe.Allows(refused, 4, 5));
  EXPECT_FALSE(probe.Allows(refused, 5, 5));
  EXPECT_TRUE(probe.Allows({.status = 200}, 4, 5));
  EXPECT_FALSE(probe.Allows({.status = 200}, 4, 4));
}

TEST(DrillTest, EveryStepPasses) {
  Trace trace(nullptr);
  World world(/*seed=*/1, {.restore = true, .idle_days = 300}, trace);
  std::vector<Operation> steps;
  for (const ClientKind::Share& share :
       DrillClientKind(world.options()).shares) {
    steps.push_back({.what = std::string(share.what), .draw = steps.size()});
  }
  Drill(world, steps).RunEpilogue(UINT64_MAX);
  EXPECT_FALSE(world.findings().first().has_value())
      << world.findings().first()->detail;
}

TEST(DrillTest, FollowsAnUpgradeWithKeysAndVariables) {
  const RunResult result = sim::Run(/*seed=*/1,
                                    {.keys = true,
                                     .variables = true,
                                     .upgrade_from = 3,
                                     .restore = true,
                                     .fault_time = Seconds(6)},
                                    nullptr);
  EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
}

}  // namespace

}  // namespace jaco::sim
