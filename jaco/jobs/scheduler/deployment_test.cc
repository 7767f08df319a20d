// Tests deployments with the state machine and the scheduler together.

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using testing::Parsed;

class DeploymentTest : public ::testing::Test, public testing::JobRig {
 protected:
  static Job Web(const std::string& program, const std::string& update = "",
                 uint32_t count = 3) {
    Job job =
        testing::JobOf("a", count,
                       "reschedule { unlimited: true delay_ns: 1000000000 } "
                       "update { max_parallel: 1 "
                       "healthy_deadline_ns: 5 progress_deadline_ns: 9 " +
                           update +
                           " } "
                           "services { name: 'a' tags: 'v${NOMAD_ALLOC_INDEX}' "
                           "canary_tags: 'new' }");
    job.mutable_groups(0)->mutable_tasks(0)->add_args(program);
    return job;
  }
  DeploymentTest() {
    AddHosts(3);
    Launch(Web("old"));
    Finish();
  }

  void Finish() {
    for (int i = 0; i < 8; ++i) {
      Obey();
      Settle();
    }
  }
  const Deployment& Latest() const {
    return *tables.IndexOfJob("a").deployments.rbegin()->second;
  }
  absl::Status Steer(const std::string& how) {
    const absl::Status status =
        Try(Parsed<Command>("deployment_change { id: '" + Latest().id() + "' " +
                            how + " }"))
            .status();
    Settle();
    return status;
  }
  void Stall() {
    Do(absl::StrCat("expiries { stalls { deployment_id: '", Latest().id(),
                    "' group: 'g' progress_index: ",
                    Latest().groups(0).progress_index(), " } }"));
    Settle();
  }
  // Returns the program of each live allocation in `PlacementKey` order. A star
  // marks a canary.
  std::string Programs() const {
    std::string text;
    for (const Allocation* one : tables.AllocationsOf("a")) {
      if (!IsLive(*one)) continue;
      absl::StrAppend(&text, text.empty() ? "" : " ",
                      tables.GroupOf(*one).tasks(0).args(0),
                      one->canary() ? "*" : "");
    }
    return text;
  }
  void Lose(const Allocation& allocation) {
    Do("expiries { silent_hosts: '" + allocation.host_id() + "' }");
    Settle();
  }
  // Fails a version that adds `constraint` and a second group. Then lets that
  // group and the fallback version of the first compete for a new node in one
  // plan.
  void CompeteWithFallback(const std::string& constraint) {
    Job job = Web("new");
    *job.add_constraints() = Parsed<Constraint>(constraint);
    *job.add_groups() = Web("added", "", 1).groups(0);
    job.mutable_groups(1)->set_name("h");
    Register(job);
    ASSERT_TRUE(Steer("fail: true").ok());
    AddHosts(1);
    Lose(Newest("a"));
  }
};

TEST_F(DeploymentTest, DistinctHostsCountsFallbackPlacements) {
  CompeteWithFallback("operand: 'distinct_hosts' right: 'true'");
  EXPECT_EQ(Layout("a"), "h4 h2 h3");
}

TEST_F(DeploymentTest, DistinctPropertyCountsFallbackPlacements) {
  CompeteWithFallback(
      "operand: 'distinct_property' left: '${node.unique.name}'");
  EXPECT_EQ(Layout("a"), "h4 h2 h3");
}

TEST_F(DeploymentTest,
       SucceedsWithTheLastHealthyAllocationAndMakesItsVersionStable) {
  const Outcome outcome = Register(Web("new"));
  EXPECT_EQ(tables.FindEvaluation(outcome.evaluation_ids(0))->deployment_id(),
            Latest().id());
  Settle();
  EXPECT_EQ(Programs(), "new old old");
  Obey();
  Settle();
  EXPECT_EQ(Programs(), "new new old");
  EXPECT_FALSE(tables.FindCurrent("a")->stable());
  Finish();
  EXPECT_EQ(Latest().description(), "Deployment completed successfully");
  EXPECT_EQ(Latest().groups(0).healthy(), 3);
  EXPECT_TRUE(tables.FindCurrent("a")->stable());
}

TEST_F(DeploymentTest, CanariesRunBesideAllAndTakeTheirSlotsWhenPromoted) {
  Launch(Web("new", "canaries: 2"));
  EXPECT_EQ(Steer("promote {}").message(),
            "Task group \"g\" has 0/2 healthy allocations");
  Finish();
  EXPECT_EQ(Programs(), "old old old new* new*");
  const Allocation& canary = *tables.AllocationsOf("a").back();
  Report(canary,
         "status: CLIENT_STATUS_RUNNING healthy: true tasks { phase: "
         "TASK_PHASE_RUNNING }");
  EXPECT_THAT(InstancesOf(tables, canary).at(0).tags(), ElementsAre("new"));
  EXPECT_TRUE(Steer("promote {}").ok());
  EXPECT_EQ(Programs(), "new new new");
  EXPECT_EQ(&Newest("a", 1), &canary);
  EXPECT_THAT(InstancesOf(tables, canary).at(0).tags(), ElementsAre("v1"));
  Finish();
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(DeploymentTest, ACanaryLeavesADrainingHostAsACanary) {
  Launch(Web("new", "canaries: 1"));
  Finish();
  const std::string host_id = tables.AllocationsOf("a").back()->host_id();
  Do("host_drain { enable: true host_id: '" + host_id + "' }");
  Finish();
  EXPECT_FALSE(tables.FindHost(host_id)->has_drain());
  EXPECT_EQ(Programs(), "old old old new*");
}

TEST_F(DeploymentTest,
       AGroupWithoutCanariesDoesNotKeepAnotherFromItsPromotion) {
  Job job = Web("new", "canaries: 1 auto_promote: true");
  *job.add_groups() = Web("other").groups(0);
  job.mutable_groups(1)->set_name("h");
  Launch(job);
  Finish();
  EXPECT_EQ(Programs(), "new new new other other other");
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_SUCCESSFUL);
}

TEST_F(DeploymentTest,
       ALostAllocationGetsTheStableVersionWhileTheNewOneMayNotSpread) {
  Launch(Web("new", "canaries: 1"));
  Lose(Newest("a", 2));
  EXPECT_EQ(Programs(), "old old old new*");
  Stall();
  Lose(Newest("a", 1));
  EXPECT_EQ(Programs(), "old old old");
}

TEST_F(DeploymentTest, ReturningVersionKeepsItsRescheduleCount) {
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  now_ms += 2000;
  Finish();
  Launch(Web("old", "", 4));
  Finish();
  const uint64_t old = Newest("a").version_index();
  ASSERT_EQ(Newest("a").reschedules_size(), 1);
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Launch(Web("second"));
  ASSERT_NE(Newest("a").version_index(), old);
  EXPECT_EQ(Newest("a").reschedules_size(), 0);
  Launch(Web("third", "canaries: 1"));
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  Settle();
  ASSERT_EQ(Newest("a").version_index(), old);
  EXPECT_EQ(Newest("a").reschedules_size(), 1);
}

TEST_F(DeploymentTest, AttemptsOfAnEarlierVersionAreKeptForTheirInterval) {
  Job job = Web("old");
  *job.mutable_groups(0)->mutable_reschedule() = Parsed<ReschedulePolicy>(
      "attempts: 1 delay_ns: 1000000000 interval_ns: 60000000000");
  Launch(job);
  const Allocation& first = Newest("a");
  Report(first, "status: CLIENT_STATUS_FAILED");
  now_ms += 2000;
  Finish();
  const Allocation& last = Newest("a");
  Report(last, "status: CLIENT_STATUS_FAILED");
  job.mutable_groups(0)->mutable_tasks(0)->set_memory_mb(5000);
  Launch(job);
  ASSERT_TRUE(IsGarbage(tables, last));
  EXPECT_FALSE(HoldsRescheduleAttempts(tables, first, now_ms));
  EXPECT_TRUE(HoldsRescheduleAttempts(tables, last, now_ms + 59'999));
  EXPECT_FALSE(HoldsRescheduleAttempts(tables, last, now_ms + 60'000));
  ASSERT_TRUE(Steer("fail: true").ok());
  EXPECT_EQ(Programs(), "old old");
  Do("job_stop { job_id: 'a' purge: true }");
  EXPECT_FALSE(HoldsRescheduleAttempts(tables, last, now_ms));
}

TEST_F(DeploymentTest, ASlotBeyondTheFallbackCountIsKeptUntilItIsFilled) {
  Launch(Web("second", "", 5));
  const Allocation& last = Newest("a", 3);
  EXPECT_FALSE(HoldsFallbackSlot(tables, last));
  Launch(Web("third", "canaries: 1", 4));
  Report(last, "status: CLIENT_STATUS_FAILED");
  ASSERT_TRUE(IsGarbage(tables, last));
  EXPECT_TRUE(HoldsFallbackSlot(tables, last));
  EXPECT_FALSE(HoldsFallbackSlot(tables, Newest("a", 2)));
  EXPECT_FALSE(HoldsFallbackSlot(tables, Newest("a", 4)));
  Settle();
  EXPECT_EQ(Programs(), "old old old old third*");
  EXPECT_FALSE(HoldsFallbackSlot(tables, last));
}

TEST_F(DeploymentTest, AnUnhealthyAllocationHoldsAllOthersUp) {
  Job job = Web("new");
  job.mutable_groups(0)->mutable_update()->set_max_parallel(2);
  Launch(job);
  Report(*tables.AllocationsIn("a", "g", 0)[0],
         "status: CLIENT_STATUS_COMPLETE");
  Report(Newest("a", 0),
         absl::StrCat("overdue_version: ", Latest().version_index()));
  Finish();
  EXPECT_EQ(Programs(), "new new old");
  EXPECT_EQ(Latest().groups(0).unhealthy(), 1);
}

TEST_F(DeploymentTest, RevertsOnceThoughTheOldVersionFailsToo) {
  Launch(Web("old", "auto_revert: true"));
  Launch(Web("bad", "auto_revert: true"));
  const Deployment& bad = Latest();
  Stall();
  EXPECT_THAT(bad.description(), EndsWith("rolling back to job version 1"));
  EXPECT_EQ(Programs(), "old old old");
  Stall();
  EXPECT_THAT(Latest().description(), EndsWith("has same specification"));
  EXPECT_EQ(tables.FindCurrent("a")->number(), 3);
}

TEST_F(DeploymentTest, AnOperatorFailsItAndItReverts) {
  Launch(Web("bad", "auto_revert: true"));
  EXPECT_TRUE(Steer("fail: true").ok());
  EXPECT_EQ(Programs(), "old old old");
  EXPECT_EQ(audit().events().back().type(), fsm::AUDIT_TYPE_DEPLOYMENT_CHANGE);
}

TEST_F(DeploymentTest, UnhealthyCanaryIsNotPromoted) {
  Launch(Web("new", "canaries: 1"));
  Finish();
  Report(*tables.AllocationsOf("a").back(), "status: CLIENT_STATUS_RUNNING");
  EXPECT_THAT(std::string(Steer("promote {}").message()), HasSubstr("0/1"));
  Stall();
  EXPECT_EQ(Programs(), "old old old");
}

TEST_F(DeploymentTest, PausedDeploymentNeitherProgressesNorFails) {
  Launch(Web("new"));
  EXPECT_TRUE(Steer("pause: true").ok());
  Finish();
  Stall();
  EXPECT_EQ(Programs(), "new old old");
  EXPECT_TRUE(Steer("pause: false").ok());
  Finish();
  EXPECT_EQ(Steer("fail: true").message(), "can't fail terminal deployment");
}

TEST_F(DeploymentTest, ManualHealthWaitsForTheOperator) {
  Launch(Web("new", "health_check: HEALTH_CHECK_MANUAL"));
  Finish();
  EXPECT_EQ(Programs(), "new old old");
  EXPECT_TRUE(Steer("verdicts { healthy: '" + Newest("a").id() + "' }").ok());
  EXPECT_EQ(Programs(), "new new old");
}

TEST_F(DeploymentTest, TheNewestStableVersionIsKeptAndCanBeHadAgain) {
  for (int i = 0; i < 8; ++i) Launch(Web(absl::StrCat("bad", i)));
  EXPECT_EQ(tables.FindJob("a")->versions_size(), 6);
  EXPECT_FALSE(
      Try(Parsed<Command>("job_revert { job_id: 'a' number: 1 }")).ok());
  Do("job_revert { job_id: 'a' number: 0 }");
  Finish();
  EXPECT_EQ(Programs(), "old old old");
  EXPECT_EQ(tables.FindCurrent("a")->number(), 9);
}

TEST_F(DeploymentTest, RevertRequiresCapabilitiesOfOldJob) {
  Job job = Web("root");
  job.mutable_groups(0)->mutable_tasks(0)->set_user("root");
  Launch(job);
  Launch(Web("new"));
  EXPECT_THAT(
      std::string(Try(Parsed<Command>("job_revert { job_id: 'a' number: 1 }"))
                      .status()
                      .message()),
      HasSubstr("sets a user"));
}

TEST_F(DeploymentTest, ScalingReplacesNothingAndResumesAfterCapacityFailure) {
  Do("job_scale { job_id: 'a' group: 'g' count: 32 }");
  EXPECT_FALSE(
      Try(Parsed<Command>("job_scale { job_id: 'a' group: 'g' }")).ok());
  Finish();
  Stall();
  EXPECT_EQ(Latest().status(), DEPLOYMENT_STATUS_FAILED);
  AddHosts(1);
  Settle();
  EXPECT_EQ(tables.AllocationsOf("a").size(), 32);
  EXPECT_EQ(tables.FindJob("a")->scalings(0).previous_count(), 3);
}

TEST_F(DeploymentTest, IsCollectedOnlyAfterStopCancelsIt) {
  Launch(Web("new"));
  EXPECT_FALSE(IsGarbage(tables, Latest()));
  Do("job_stop { job_id: 'a' purge: true }");
  EXPECT_EQ(Latest().description(), "Cancelled because job is stopped");
  Finish();
  for (const Allocation* one : tables.AllocationsOf("a")) {
    Do("garbage { allocations: '" + one->id() + "' }");
  }
  EXPECT_TRUE(IsGarbage(tables, Latest()));
}

}  // namespace
}  // namespace jaco::jobs
