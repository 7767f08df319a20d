#include "jaco/sim/cluster/jobs/agent/runner_model.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/agent/env/processes.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/agent/catalog_model.h"
#include "jaco/sim/cluster/jobs/agent/task_events.h"
#include "jaco/sim/cluster/jobs/agent/task_variables.h"

namespace jaco::sim {
namespace {

// A running task that may restart once, after a second.
class RunnerModelTest : public ::testing::Test {
 protected:
  RunnerModelTest() {
    model_.OnConfirmed(view_.now);
    model_.OnRunning("t");
  }

  std::string Broken() const {
    return findings_.first() ? findings_.first()->invariant : "";
  }

  Findings findings_;
  AgentView view_{findings_, {}};
  jobs::Assignment assignment_ = jobs::testing::Parsed<jobs::Assignment>(
      "job { groups { shutdown_delay_ns: 1000000 tasks { name: 't' restart { "
      "attempts: 1 delay_ns: 1000000000 interval_ns: 9000000000 } } } }");
  RunnerModel model_{view_, assignment_};
};

TEST_F(RunnerModelTest, LateRestart) {
  model_.OnEnded("t", {});
  for (const char* broken : {"", "", "task_restart"}) {
    view_.now = view_.now + Seconds(1);
    model_.CheckDeadlines();
    EXPECT_EQ(Broken(), broken);
  }
}

TEST_F(RunnerModelTest, RestartTooMany) {
  model_.OnEnded("t", {});
  model_.OnReport(jobs::testing::Parsed<jobs::Report>(
      "tasks { restarts: 1 events { type: 'Received' } events { type: "
      "'Started' } events { type: 'Terminated' } events { type: 'Restarting' } "
      "}"));
  EXPECT_EQ(Broken(), "");
  model_.OnRunning("t");
  model_.OnEnded("t", {});
  model_.OnReport(jobs::testing::Parsed<jobs::Report>("tasks { restarts: 2 }"));
  EXPECT_EQ(Broken(), "task_restart");
}

TEST_F(RunnerModelTest, EarlyStop) {
  assignment_.set_stop(true);
  model_.OnAssignment(assignment_);
  model_.OnStop("t", {});
  EXPECT_EQ(Broken(), "task_delay");
}

TEST_F(RunnerModelTest, Signal) {
  model_.OnSignal("t", "SIGHUP");
  EXPECT_EQ(Broken(), "task_signal");
}

TEST_F(RunnerModelTest, Probe) {
  model_.OnProbe("t", {});
  EXPECT_EQ(Broken(), "task_check");
}

TEST_F(RunnerModelTest, Environment) {
  model_.OnStart("t", {});
  EXPECT_EQ(Broken(), "task_launch");
}

TEST_F(RunnerModelTest, MissingRenewal) {
  assignment_.mutable_job()->mutable_groups(0)->set_stop_on_client_after_ns(9);
  model_.OnAssignment(assignment_);
  model_.OnConfirmed(view_.now);
  model_.CheckDeadlines();
  EXPECT_EQ(Broken(), "task_killed");
}

TEST_F(RunnerModelTest, StateSurvivesAnAgentRestartUnlessItWasBeingSaved) {
  for (const bool was_saving : {true, false}) {
    RunnerModel model = model_;
    model.OnAgentExit(was_saving);
    model.OnAgentStart();
    model.OnStop("t", {});
    EXPECT_EQ(Broken(), was_saving ? "" : "task_killed");
  }
}

TEST_F(RunnerModelTest, VariablesOfOneBlockDoNotSeeEachOther) {
  const auto task = jobs::testing::Parsed<jobs::Task>(
      "env { key: 'A' value: '1' } env { key: 'B' value: '${A}' }");
  EXPECT_EQ(
      TaskVariables(view_.node, assignment_, task).Expand("${C:-${A}} ${B}"),
      "${C:-1} ${A}");
}

// The task starts without its file, so its template calls for a restart at
// once.
class TemplateRestartModelTest : public RunnerModelTest {
 protected:
  TemplateRestartModelTest() {
    findings_.Ignore({"task_launch", "task_config", "task_restart"});
    model_.OnEnded("t", {});
    model_.OnAssignment(jobs::testing::Parsed<jobs::Assignment>(
        "version_index: 7 min_healthy_time_ns: 1000000000 "
        "healthy_deadline_ns: 3000000000 job { groups { tasks { name: 't' "
        "templates { text: 'x' splay_ns: 2000000000 } } } }"));
    view_.now = view_.now + Milliseconds(1);
  }

  void RunUntilStopped(Duration splay) {
    model_.OnStart("t", {});
    model_.OnRunning("t");
    view_.now = view_.now + splay;
    model_.OnDraining("t", true);
    view_.now = view_.now + Milliseconds(5);
    model_.OnStop("t", {});
  }

  void ExpectOnlyOverdueVersion(int right, int wrong) {
    view_.now = view_.now + Seconds(3);
    for (const int version : {right, wrong}) {
      jobs::Report report;
      report.set_overdue_version(version);
      model_.OnReport(report);
      EXPECT_EQ(Broken(), version == right ? "" : "task_health");
    }
  }
};

TEST_F(TemplateRestartModelTest, ASaveDoesNotHideASkippedSplay) {
  for (const char* broken : {"", "task_delay"}) {
    RunUntilStopped(Duration());
    EXPECT_EQ(Broken(), broken);
    model_.OnEnded("t", {.kind = agent::ProcessEnd::Kind::kStopped});
  }
}

TEST_F(TemplateRestartModelTest, AnEarlyRestartMissesTheHealthyDeadline) {
  RunUntilStopped(Milliseconds(999));
  ExpectOnlyOverdueVersion(7, 0);
}

TEST_F(TemplateRestartModelTest, ALateRestartMeetsTheHealthyDeadline) {
  RunUntilStopped(Milliseconds(1'001));
  ExpectOnlyOverdueVersion(0, 7);
}

TEST(TaskEventsTest, WrongEventsAndTimesAreNamed) {
  TaskEvents events;
  events.Add("Started", 5);
  EXPECT_EQ(events.Difference({}), "lacks the event Started");
  auto state = jobs::testing::Parsed<jobs::TaskState>(
      "events { type: 'Started' unix_ms: 5 } events { type: 'Template' }");
  EXPECT_EQ(events.Difference(state), "has the wrong start time");
  state.set_start_unix_ms(5);
  EXPECT_EQ(events.Difference(state), "");
  state.mutable_events(0)->set_exit_code(1);
  EXPECT_NE(events.Difference(state), "");
}

TEST(CatalogModelTest, EachServiceBlockIsAnInstance) {
  const auto instances = PredictInstances(
      {},
      jobs::testing::Parsed<jobs::Allocation>(
          "slot: 3 tasks { phase: TASK_PHASE_RUNNING }"),
      {},
      jobs::testing::Parsed<jobs::Group>(
          "services { name: 'a' port: '1' checks {} } services { name: 'a' "
          "port: '2' tags: '${NOMAD_ALLOC_INDEX}' }"));
  ASSERT_EQ(instances.size(), 2);
  EXPECT_FALSE(instances[0].healthy());
  EXPECT_TRUE(instances[1].healthy());
  EXPECT_EQ(instances[1].tags(0), "3");
}

}  // namespace

}  // namespace jaco::sim
