// Tests what the state machine and the scheduler do in one region of a rollout.

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/health/job_health.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/regions/multiregion/decision.h"
#include "jaco/regions/multiregion/testing/region_rig.h"

namespace jaco::regions {
namespace {

using ::testing::HasSubstr;

class RegionalDeploymentTest : public ::testing::Test, public RegionRig {
 protected:
  RegionalDeploymentTest() {
    Submit(Copy("old", 2));
    Step("action: ACTION_START");
    Step("action: ACTION_SUCCEED");
  }

  static jobs::Job Copy(const std::string& program, int count,
                        const std::string& update = "") {
    const jobs::Job job = MultiregionJob(
        program, absl::StrCat("regions { name: 'east' count: ", count, " }"),
        update);
    return jobs::CopyForRegion(job, job.multiregion().regions(0));
  }
  void Submit(const jobs::Job& job, uint64_t number = 0) {
    jobs::Command command;
    jobs::JobRegister& request = *command.mutable_job_register();
    *request.mutable_job() = job;
    request.mutable_rollout()->set_id(++rollouts_);
    request.mutable_rollout()->set_version_number(number);
    Do(command);
    Finish();
  }
  void Step(const std::string& fields) {
    Do(absl::StrCat("region_step { deployment_id: '", OfRollout()->id(),
                    "' status: ", OfRollout()->status(), " ", fields, " }"));
    Finish();
  }
  void Finish() {
    for (int i = 0; i < 8; ++i) Work();
  }
  bool IsStable() const { return tables.FindCurrent("a")->stable(); }

 private:
  uint64_t rollouts_ = 0;
};

TEST_F(RegionalDeploymentTest, WaitsBeforeItStartsAndBeforeItSucceeds) {
  Submit(Copy("new", 3), /*number=*/7);
  EXPECT_EQ(tables.FindCurrent("a")->number(), 7u);
  EXPECT_EQ(Status(), "pending");
  EXPECT_EQ(Programs(), "old old");
  EXPECT_THAT(Steer("pause: false").message(), HasSubstr("is pending"));
  EXPECT_THAT(Steer("unblock: true").message(), HasSubstr("is pending"));
  Step("action: ACTION_SUCCEED");
  EXPECT_EQ(Status(), "pending");
  Step("action: ACTION_START");
  EXPECT_EQ(Status(), "blocked");
  EXPECT_EQ(Programs(), "new new new");
  EXPECT_FALSE(IsStable());
  EXPECT_TRUE(Steer("unblock: true").ok());
  EXPECT_EQ(Status(), "successful");
  EXPECT_TRUE(IsStable());
}

TEST_F(RegionalDeploymentTest, PendingVersionStopsNothingAndUpdatesNothing) {
  const uint64_t before = Newest("a").version_index();
  Submit(Copy("old", 1));
  EXPECT_EQ(Programs(), "old old");
  EXPECT_EQ(Newest("a").version_index(), before);
  jobs::Job renamed = Copy("new", 1);
  renamed.mutable_groups(0)->set_name("h");
  Submit(renamed);
  EXPECT_EQ(Programs(), "old old");
  Step("action: ACTION_START");
  EXPECT_EQ(Programs(), "new");
}

TEST_F(RegionalDeploymentTest, PendingVersionPlacesNoCanaries) {
  Submit(Copy("new", 2, "canaries: 1"));
  EXPECT_EQ(Programs(), "old old");
  Step("action: ACTION_START");
  EXPECT_EQ(Programs(), "old old new");
}

TEST_F(RegionalDeploymentTest, ReplacementsRunTheEarlierVersionUntilItsTurn) {
  Submit(Copy("new", 2));
  const std::string failed = Newest("a").id();
  Report(Newest("a"), "status: CLIENT_STATUS_FAILED");
  now_ms += 5'000;
  Finish();
  EXPECT_NE(Newest("a").id(), failed);
  EXPECT_EQ(Programs(), "old old");
  Do("host_drain { enable: true host_id: '" + Newest("a").host_id() + "' }");
  Finish();
  EXPECT_EQ(Programs(), "old old");
}

TEST_F(RegionalDeploymentTest, VersionThatNeverHadItsTurnNeverRuns) {
  for (const std::string action : {"ACTION_FAIL", "ACTION_CANCEL"}) {
    Submit(Copy("new", 3));
    Step("action: " + action);
    EXPECT_EQ(Programs(), "old old") << action;
  }
}

TEST_F(RegionalDeploymentTest, FailureElsewhereRevertsThisRegion) {
  Submit(Copy("new", 2, "auto_revert: true"));
  Step("action: ACTION_START");
  Step("action: ACTION_FAIL note: 'of west'");
  EXPECT_EQ(Programs(), "old old");
  // The revert is this region's own, and the others can still see the failure.
  const jobs::Deployment& revert =
      *tables.FindDeployment(*tables.FindCurrent("a"));
  EXPECT_EQ(revert.status(), jobs::DEPLOYMENT_STATUS_SUCCESSFUL);
  EXPECT_FALSE(jobs::IsGarbage(tables, *OfRollout()));
  EXPECT_EQ(ProgressOfJob(tables, "a").status(),
            jobs::DEPLOYMENT_STATUS_FAILED);
}

TEST_F(RegionalDeploymentTest, UnreachableRegionIsAProblemOfTheJob) {
  Submit(Copy("new", 2));
  Step("action: ACTION_START");
  const auto problems = [this] {
    return jobs::AssessJob(tables, *tables.FindJob("a"), now_ms).problems;
  };
  EXPECT_TRUE(problems().empty());
  Step("note: 'no response from west' is_stuck: true");
  EXPECT_THAT(OfRollout()->description(), HasSubstr("no response from west"));
  ASSERT_EQ(problems().size(), 1u);
  EXPECT_THAT(problems()[0].what, HasSubstr("no response from west"));
}

}  // namespace
}  // namespace jaco::regions
