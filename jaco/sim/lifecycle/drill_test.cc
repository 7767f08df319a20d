// Tests that drills pass, and that each of their checks can fail.

#include "jaco/sim/lifecycle/drill.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/lifecycle/drill_context.h"
#include "jaco/sim/lifecycle/drill_data.h"
#include "jaco/sim/lifecycle/drill_formation.h"
#include "jaco/sim/lifecycle/drill_idle.h"
#include "jaco/sim/lifecycle/drill_members.h"
#include "jaco/sim/lifecycle/drill_operator.h"
#include "jaco/sim/lifecycle/key_model.h"
#include "jaco/sim/lifecycle/site_server.h"
#include "jaco/sim/simulation.h"
#include "jaco/sim/trace.h"
#include "jaco/sim/workload/operations.h"
#include "jaco/sim/world.h"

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

TEST(DrillTest, EveryStepPasses) {
  Trace trace(nullptr);
  World world(/*seed=*/1, {.restore = true, .idle_days = 300}, trace);
  std::vector<Operation> steps;
  for (const ClientKind::Share& share :
       DrillClientKind(world.options()).shares) {
    steps.push_back({.what = std::string(share.what), .draw = steps.size()});
  }
  Drill(world, steps).Run(UINT64_MAX);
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
