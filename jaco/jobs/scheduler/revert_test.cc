// Tests automatic reverts of stacks that have stopped or removed services.

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

class StackRevertTest : public ::testing::Test, public testing::JobRig {
 protected:
  // Returns a job with the groups "g" and "db", of two replicas each.
  static Job Stack(const std::string& tag) {
    Job job = testing::WithTask(
        testing::JobOf("a", 2,
                       "update { max_parallel: 1 healthy_deadline_ns: 5 "
                       "progress_deadline_ns: 9 auto_revert: true }"),
        "driver: 'docker' container {} image: 'app:" + tag + "'");
    *job.add_groups() = job.groups(0);
    job.mutable_groups(1)->set_name("db");
    return job;
  }
  static Job WithStoppedDb(Job job) {
    MarkStopped(*job.mutable_groups(1));
    return job;
  }

  // Returns the description of the failed deployment.
  std::string FailUpdate(const Job& stable, const Job& update) {
    Register(stable);
    Do("job_stable { job_id: 'a' stable: true }");
    Register(update);
    const std::string id =
        tables.FindDeployment(*tables.FindCurrent("a"))->id();
    Do(absl::StrCat("deployment_change { id: '", id, "' fail: true }"));
    return tables.FindDeployment(id)->description();
  }
  // Deploys `job` with another count, so that it is a new version.
  bool BecomesStable(Job& job) {
    job.mutable_groups(0)->set_count(job.groups(0).count() == 1 ? 2 : 1);
    Launch(job);
    for (int i = 0; i < 4; ++i) {
      Obey();
      Settle();
    }
    const JobVersion& version = *tables.FindCurrent("a");
    EXPECT_EQ(tables.FindDeployment(version)->status(),
              DEPLOYMENT_STATUS_SUCCESSFUL);
    return version.stable();
  }
  void ExpectCurrent(const Job& job) const {
    EXPECT_EQ(tables.FindCurrent("a")->job().DebugString(), job.DebugString());
  }
};

TEST_F(StackRevertTest, DoesNotStopAServiceThatWasStarted) {
  Job update = Stack("bad");
  update.mutable_groups(1)->set_count(1);
  FailUpdate(WithStoppedDb(Stack("old")), update);
  ExpectCurrent(Stack("old"));
}

TEST_F(StackRevertTest, DoesNotStartAServiceThatWasStopped) {
  FailUpdate(Stack("old"), WithStoppedDb(Stack("bad")));
  ExpectCurrent(WithStoppedDb(Stack("old")));
}

TEST_F(StackRevertTest, DoesNotStartAServiceThatWasScaledToZero) {
  Job update = Stack("bad");
  update.mutable_groups(1)->set_count(0);
  FailUpdate(WithStoppedDb(Stack("old")), update);
  ExpectCurrent(WithStoppedDb(Stack("old")));
}

TEST_F(StackRevertTest, DoesNotStopAServiceThatHasJoinedAnotherGroup) {
  Job update = Stack("bad");
  Task& task = *update.mutable_groups(0)->add_tasks();
  task = update.groups(1).tasks(0);
  task.set_name("db");
  update.mutable_groups()->RemoveLast();
  FailUpdate(WithStoppedDb(Stack("old")), update);
  ExpectCurrent(Stack("old"));
}

TEST_F(StackRevertTest, DoesNotStopASchedule) {
  const auto scheduled = [](Job job) {
    job.mutable_groups(1)->set_count(0);
    SetLabel(kScheduleLabel, "@daily", *job.mutable_groups(1));
    return job;
  };
  FailUpdate(WithStoppedDb(scheduled(Stack("old"))), scheduled(Stack("bad")));
  ExpectCurrent(scheduled(Stack("old")));
}

TEST_F(StackRevertTest, OnlyTheVersionThatPreparesARerunIsNotStable) {
  AddHosts(1);
  Job job = WithStoppedDb(Stack("old"));
  *job.mutable_groups(0)->mutable_tasks() =
      testing::JobOf("a", 1).groups(0).tasks();
  job.mutable_groups(1)->set_may_complete(true);
  EXPECT_TRUE(BecomesStable(job));
  MarkStoppedForRerun(*job.mutable_groups(1));
  EXPECT_FALSE(BecomesStable(job));
  EXPECT_TRUE(BecomesStable(job));
}

TEST_F(StackRevertTest, AStoppedServiceMayCeaseToComplete) {
  AddHosts(1);
  Job job = WithStoppedDb(Stack("old"));
  *job.mutable_groups(0)->mutable_tasks() =
      testing::JobOf("a", 1).groups(0).tasks();
  for (const bool may_complete : {true, false, false}) {
    job.mutable_groups(1)->set_may_complete(may_complete);
    EXPECT_TRUE(BecomesStable(job));
  }
}

TEST_F(StackRevertTest, AServiceWhoseRerunWasInterruptedMayStillComplete) {
  Job completing = Stack("old");
  completing.mutable_groups(1)->set_may_complete(true);
  Job interrupted = completing;
  MarkStoppedForRerun(*interrupted.mutable_groups(1));
  FailUpdate(interrupted, Stack("bad"));
  ExpectCurrent(completing);
}

TEST_F(StackRevertTest, ScalingUpAfterAnInterruptedRerunRestoresMayComplete) {
  Job completing = Stack("old");
  completing.mutable_groups(1)->set_may_complete(true);
  Job interrupted = completing;
  MarkStoppedForRerun(*interrupted.mutable_groups(1));
  Register(completing);
  Register(interrupted);
  // An active deployment would block the scaling.
  Do(absl::StrCat("deployment_change { id: '",
                  tables.FindDeployment(*tables.FindCurrent("a"))->id(),
                  "' fail: true }"));
  Do("job_scale { job_id: 'a' group: 'db' count: 1 }");
  completing.mutable_groups(1)->set_count(1);
  ExpectCurrent(completing);
}

TEST_F(StackRevertTest, DoesNotHideAFailedStart) {
  EXPECT_THAT(FailUpdate(WithStoppedDb(Stack("old")), Stack("old")),
              ::testing::EndsWith("as current job has same specification"));
  ExpectCurrent(Stack("old"));
}

TEST_F(StackRevertTest, ChecksTheCountInTheLabel) {
  Job stable = WithStoppedDb(Stack("old"));
  SetLabel(kStoppedLabel, "4000000000", *stable.mutable_groups(1));
  EXPECT_THAT(FailUpdate(stable, Stack("bad")),
              ::testing::HasSubstr("as it exceeds a limit"));
  ExpectCurrent(Stack("bad"));
}

TEST_F(StackRevertTest, IgnoresTheLabelBelowLevel10) {
  feature_level = 9;
  FailUpdate(WithStoppedDb(Stack("old")), Stack("bad"));
  ExpectCurrent(WithStoppedDb(Stack("old")));
}

TEST_F(StackRevertTest, ScalingIgnoresTheLabelBelowLevel10) {
  feature_level = 9;
  Job interrupted = Stack("old");
  interrupted.mutable_groups(1)->set_may_complete(true);
  MarkStoppedForRerun(*interrupted.mutable_groups(1));
  Register(interrupted);
  Do(absl::StrCat("deployment_change { id: '",
                  tables.FindDeployment(*tables.FindCurrent("a"))->id(),
                  "' fail: true }"));
  Do("job_scale { job_id: 'a' group: 'db' count: 1 }");
  interrupted.mutable_groups(1)->set_count(1);
  ExpectCurrent(interrupted);
}

class RemovedServiceTest : public StackRevertTest {
 protected:
  // Returns a stack in which "g" depends on "db", which comes first.
  static Job Project(const std::string& tag) {
    Job job = Stack(tag);
    SetValue(kComposeMeta, "true", job.mutable_meta());
    for (Group& group : *job.mutable_groups())
      group.mutable_tasks(0)->set_name(group.name());
    job.mutable_groups(0)->add_dependencies()->set_group("db");
    job.mutable_groups()->SwapElements(0, 1);
    SetLabel(kOriginLabel, "here", *job.mutable_groups(0));
    return job;
  }
  static Job WithoutDb(Job job) {
    job.mutable_groups()->DeleteSubrange(0, 1);
    job.mutable_groups(0)->clear_dependencies();
    SetLabel(kOriginLabel, "here", *job.mutable_groups(0));
    return job;
  }

  RemovedServiceTest() {
    Register(Project("old"));
    Do("job_stable { job_id: 'a' stable: true }");
  }
  std::string FailCurrent() {
    const std::string id =
        tables.FindDeployment(*tables.FindCurrent("a"))->id();
    Do(absl::StrCat("deployment_change { id: '", id, "' fail: true }"));
    return tables.FindDeployment(id)->description();
  }
};

TEST_F(RemovedServiceTest, ARevertDoesNotUndoADown) {
  Register(Project("bad"));
  Register(WithoutDb(Project("bad")));
  Register(WithoutDb(Project("worse")));
  FailCurrent();
  ExpectCurrent(WithoutDb(Project("old")));
  EXPECT_THAT(FailCurrent(), ::testing::EndsWith("same specification"));
}

TEST_F(RemovedServiceTest, ARevertUndoesAnUpdateThatDropsAService) {
  Register(WithoutDb(Project("bad")));
  FailCurrent();
  ExpectCurrent(Project("old"));

  Command apply;
  *apply.mutable_job_register()->mutable_job() = WithoutDb(Project("old"));
  apply.mutable_job_register()->mutable_submission()->set_source("files");
  Do(apply);
  FailCurrent();
  ExpectCurrent(Project("old"));
}

TEST_F(RemovedServiceTest, AServiceThatIsUpAgainIsReverted) {
  Register(WithoutDb(Project("old")));
  Register(Project("bad"));
  FailCurrent();
  ExpectCurrent(Project("old"));
}

TEST_F(RemovedServiceTest, DoesNotRevertIfTheRemovalIsNoLongerStored) {
  Register(WithoutDb(Project("old")));
  for (int i = 0; i < 6; ++i) Register(WithoutDb(Project(absl::StrCat(i))));
  EXPECT_THAT(FailCurrent(), ::testing::HasSubstr("removed service \"db\""));
  ExpectCurrent(WithoutDb(Project("5")));
}

TEST_F(RemovedServiceTest, RevertsEverythingBelowLevel10) {
  feature_level = 9;
  Register(WithoutDb(Project("old")));
  FailCurrent();
  ExpectCurrent(Project("old"));
}

}  // namespace
}  // namespace jaco::jobs
