#include "jaco/jobs/health/job_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using testing::JobOf;

constexpr char kChecked[] =
    "services { name: 'api' port: '80' checks { name: 'alive' "
    "interval_ns: 1000000000 timeout_ns: 1000000000 } } ";
constexpr char kDeployed[] =
    "update { max_parallel: 1 healthy_deadline_ns: 300000000000 "
    "progress_deadline_ns: 600000000000 canaries: 1 } ";
constexpr char kPasses[] =
    "healthy: true checks { status: CHECK_STATUS_PASSING }";
constexpr char kFails[] =
    "checks { status: CHECK_STATUS_FAILING output: 'refused\\nmore' }";

class JobHealthTest : public ::testing::Test, public testing::JobRig {
 protected:
  JobHealthTest() { AddHosts(2); }

  JobHealth Assess(const std::string& id = "web") const {
    return AssessJob(tables, *tables.FindJob(id), now_ms);
  }
  // Returns a text such as "degraded 1/2, warning job_failing".
  std::string Summary(const std::string& id = "web") const {
    const JobHealth job = Assess(id);
    std::string text = absl::StrCat(HealthName(job.health), " ",
                                    job.total.healthy, "/", job.total.desired);
    for (const Problem& one : job.problems)
      absl::StrAppend(&text, ", ", SeverityName(one.severity), " ", one.code);
    return text;
  }
  std::string Why() const { return Assess().problems.at(0).replicas.at(0).why; }

  std::string Event(const std::string& type,
                    const std::string& more = "") const {
    return absl::StrCat(" events { type: '", type, "' unix_ms: ", now_ms, " ",
                        more, " }");
  }
  std::string Exit() const {
    return Event("Terminated", "exit_code: 3 message: 'Exit Code: 3'");
  }
  void Runs(const Allocation& one, const std::string& more = "",
            const std::string& task = "") {
    Report(one, absl::StrCat("status: CLIENT_STATUS_RUNNING tasks { name: 't' "
                             "phase: TASK_PHASE_RUNNING ",
                             task, " } ", more));
  }
  void Fails(const Allocation& one) {
    Report(one, absl::StrCat("status: CLIENT_STATUS_FAILED tasks { name: 't' "
                             "phase: TASK_PHASE_DEAD failed: true",
                             Event("Started"), Exit(), " }"));
    Settle();
  }
  void Succeeds(const Allocation& one) {
    Report(one, "status: CLIENT_STATUS_COMPLETE succeeded: true");
    Settle();
  }
  // Reports a running task that has restarted `times` times, on request if
  // `reason` is not empty.
  void Restarts(int times, int64_t every_ms, const std::string& reason = "") {
    std::vector<std::string> events = {Event("Started")};
    for (int i = 0; i < times; ++i) {
      now_ms += every_ms;
      if (!reason.empty())
        events.push_back(
            Event("Restart Signaled", absl::StrCat("message: '", reason, "'")));
      events.insert(events.end(),
                    {Exit(), Event("Restarting"), Event("Started")});
    }
    if (events.size() > 10) events.erase(events.begin(), events.end() - 10);
    std::string task = absl::StrCat("restarts: ", times);
    for (const std::string& event : events) task += event;
    Runs(Newest("web"), "", task);
  }
  void LaunchAs(JobType type, Job job) {
    job.set_type(type);
    Launch(job);
  }
  std::string ForceRun() {
    std::string id = Do("job_force { job_id: 'web' }").child_id();
    Settle();
    return id;
  }
  void Lose(int host) {
    Do(absl::StrCat("host_purge { host_id: '", HostId(host), "' }"));
    Settle();
  }
};

TEST_F(JobHealthTest, FollowsChecksAfterTheDeploymentHasSucceeded) {
  Launch(JobOf("web", 2, absl::StrCat(kChecked, kDeployed)));
  EXPECT_EQ(Summary(), "starting 0/2");
  Runs(Newest("web", 0), kPasses);
  Runs(Newest("web", 1), kPasses);
  EXPECT_EQ(Summary(), "healthy 2/2");

  Runs(Newest("web", 1), kFails);
  EXPECT_EQ(Summary(), "degraded 1/2, warning job_failing");
  EXPECT_EQ(Assess().problems[0].replicas.at(0).name, "web.g[1]");
  EXPECT_EQ(Assess().services["api"].healthy, 1U);
  Runs(Newest("web", 0), kFails);
  EXPECT_EQ(Summary(), "failing 0/2, broken service_down");
  EXPECT_EQ(Why(), "check \"alive\" fails: refused");
  Do("job_stop { job_id: 'web' }");
  EXPECT_EQ(Summary(), "stopped 0/0");
}

TEST_F(JobHealthTest, ChecksMayFailDuringTheStart) {
  Launch(JobOf("web", 1, kChecked));
  Runs(Newest("web"), kFails);
  now_ms += 29'999;
  EXPECT_EQ(Summary(), "starting 0/1");
  ++now_ms;
  EXPECT_EQ(Summary(), "failing 0/1, broken service_down");
}

TEST_F(JobHealthTest, TheFirstSuccessOfACheckEndsTheStart) {
  Launch(JobOf("web", 1, kChecked));
  Runs(Newest("web"),
       "checks { status: CHECK_STATUS_FAILING failed_after_passing: true }");
  EXPECT_EQ(Summary(), "failing 0/1, broken service_down");
}

TEST_F(JobHealthTest, TheRetriesOfACheckExtendTheStart) {
  Job job = JobOf("web", 1, kChecked);
  Check& check = *job.mutable_groups(0)->mutable_services(0)->mutable_checks(0);
  check.set_failures_before_critical(60);
  Launch(job);
  Runs(Newest("web"), kFails);
  now_ms += 59'999;
  EXPECT_EQ(Summary(), "starting 0/1");
  ++now_ms;
  EXPECT_EQ(Summary(), "failing 0/1, broken service_down");
}

TEST_F(JobHealthTest, AStartMayNotTakeForever) {
  Launch(JobOf("web", 1));
  Report(Newest("web"), "tasks { name: 't'" +
                            Event("Template", "message: 'Missing: db'") + "}");
  now_ms += 299'999;
  EXPECT_EQ(Summary(), "starting 0/1");
  ++now_ms;
  EXPECT_EQ(Summary(), "failing 0/1, broken job_failing");
  EXPECT_EQ(Why(), "task \"t\" has not started: Missing: db");
}

TEST_F(JobHealthTest, ACrashLoopLastsWhileTheTaskRunsBriefly) {
  Launch(JobOf("web", 1));
  Restarts(2, 60'000);
  EXPECT_EQ(Summary(), "healthy 1/1");
  Restarts(3, 60'000);
  now_ms += 119'999;
  EXPECT_EQ(Summary(), "failing 0/1, broken crash_loop");
  EXPECT_EQ(Why(), "task \"t\" exited: Exit Code: 3");
  ++now_ms;
  EXPECT_EQ(Summary(), "healthy 1/1");
}

TEST_F(JobHealthTest, RareCrashesAndRequestedRestartsAreNoLoop) {
  Launch(JobOf("web", 1));
  Restarts(9, 3'600'000);
  EXPECT_EQ(Summary(), "healthy 1/1");
  Restarts(9, 1'000, "User requested the task to restart");
  EXPECT_EQ(Summary(), "healthy 1/1");
  Restarts(9, 1'000, "healthcheck: unhealthy");
  EXPECT_EQ(Summary(), "failing 0/1, broken crash_loop");
}

TEST_F(JobHealthTest, RepeatedRebootsWarnButDoNotFailAWorkingReplica) {
  Launch(JobOf("web", 1));
  std::string task = "restarts: 3" + Event("Started");
  for (int i = 0; i < 3; ++i) {
    now_ms += 60'000;
    absl::StrAppend(&task, Event("Failed Restoring Task"), Event("Restarting"),
                    Event("Started"));
  }
  Runs(Newest("web"), "", task);
  EXPECT_EQ(Summary(), "degraded 1/1, warning crash_loop");
  EXPECT_THAT(Assess().problems.at(0).what, HasSubstr("has rebooted"));
  now_ms += 120'000;
  EXPECT_EQ(Summary(), "healthy 1/1");
}

TEST_F(JobHealthTest, ACrashLoopContinuesAcrossReschedules) {
  Launch(
      JobOf("web", 1, "reschedule { unlimited: true delay_ns: 5000000000 }"));
  for (int i = 0; i < 3; ++i) {
    Fails(Newest("web"));
    now_ms += 6'000;
    Settle();
    ASSERT_TRUE(IsLive(Newest("web")));
    EXPECT_EQ(Assess().health, Health::kFailing);
  }
  Runs(Newest("web"));
  EXPECT_EQ(Summary(), "failing 0/1, broken crash_loop");
}

TEST_F(JobHealthTest, AServiceWithoutAnyInstanceIsDown) {
  Launch(testing::WithTask(JobOf("web", 2, kChecked), "memory_mb: 5000"));
  EXPECT_EQ(Summary(), "failing 0/2, broken service_down, broken job_blocked");
  EXPECT_THAT(Assess().problems.at(1).what, HasSubstr("memory"));
  EXPECT_EQ(Assess().services["api"].desired, 2U);
}

TEST_F(JobHealthTest, ScalingDownDismissesAFailedReplica) {
  Launch(JobOf("web", 2));
  Runs(Newest("web", 0));
  Fails(Newest("web", 1));
  EXPECT_EQ(Summary(), "degraded 1/2, warning job_failing");
  Launch(JobOf("web", 1));
  EXPECT_EQ(Summary(), "healthy 1/1");
  Launch(JobOf("web", 0));
  EXPECT_EQ(Summary(), "stopped 0/0");
}

TEST_F(JobHealthTest, AProblemNamesFewReplicasButCountsAll) {
  Launch(JobOf("web", 8));
  for (uint32_t slot = 0; slot < 8; ++slot) Fails(Newest("web", slot));
  const Problem problem = Assess().problems.at(0);
  EXPECT_EQ(problem.what, "job web: group g is failing in 8 of 8 replicas");
  EXPECT_EQ(problem.replicas.size(), Problem::kReplicasMax);
}

TEST_F(JobHealthTest, ASystemJobNeedsOnlyTheNodesThatExist) {
  LaunchAs(JOB_TYPE_SYSTEM, JobOf("web", 1));
  for (const Allocation* one : tables.AllocationsOf("web")) Runs(*one);
  EXPECT_EQ(Summary(), "healthy 2/2");
  Lose(1);
  EXPECT_EQ(Summary(), "healthy 1/1");
  Lose(2);
  EXPECT_THAT(Summary(), HasSubstr("job_blocked"));
}

TEST_F(JobHealthTest, APeriodicJobFailsUntilARunSucceeds) {
  Job job = JobOf("web", 1);
  job.mutable_periodic()->add_crons("@daily");
  LaunchAs(JOB_TYPE_BATCH, job);
  const std::string first = ForceRun();
  EXPECT_EQ(Summary(), "healthy 0/0");
  Fails(Newest(first));
  const std::string second = ForceRun();
  EXPECT_EQ(Summary(), "failing 0/0, broken run_failed");
  EXPECT_EQ(Assess().problems.at(0).link, "/ui/jobs/web@default");
  EXPECT_TRUE(IsReportedByParent(tables, *tables.FindJob(first)));
  EXPECT_TRUE(IsRunToKeep(tables, *tables.FindJob(first)));

  Succeeds(Newest(second));
  EXPECT_EQ(Summary(), "healthy 0/0");
  EXPECT_EQ(Summary(first), "failing 0/1, warning run_failed");
  EXPECT_EQ(Summary(second), "complete 1/1");
  EXPECT_FALSE(IsRunToKeep(tables, *tables.FindJob(first)));
  EXPECT_FALSE(IsRunToKeep(tables, *tables.FindJob(second)));

  SetValue(kStackMeta, "shop", job.mutable_meta());
  LaunchAs(JOB_TYPE_BATCH, job);
  const std::string third = ForceRun();
  Succeeds(Newest(third));
  EXPECT_TRUE(IsRunToKeep(tables, *tables.FindJob(third)));
}

TEST_F(JobHealthTest, ReportsARunThatBlocksItsSchedule) {
  Job job = JobOf("web", 1);
  job.mutable_periodic()->add_crons("* * * * *");
  job.mutable_periodic()->set_prohibit_overlap(true);
  LaunchAs(JOB_TYPE_BATCH, job);
  const std::string run = ForceRun();
  Runs(Newest(run));
  const auto launch_after = [this](int64_t minutes) {
    now_ms += minutes * 60'000;
    Do(absl::StrCat("launch { job_id: 'web' unix_ms: ", now_ms,
                    " version_index: ", tables.FindCurrent("web")->index(),
                    " }"));
  };
  launch_after(59);
  EXPECT_EQ(Summary(), "healthy 0/0");
  launch_after(2);
  EXPECT_EQ(Summary(), "degraded 0/0, warning run_stuck");
  Succeeds(Newest(run));
  ForceRun();
  EXPECT_EQ(Summary(), "healthy 0/0");
}

TEST_F(JobHealthTest, ReportsForgottenAndFailedCanaries) {
  Launch(JobOf("web", 1, kDeployed));
  Runs(Newest("web"), "healthy: true");
  Launch(testing::WithTask(JobOf("web", 1, kDeployed), "args: 'new'"));
  const Allocation& canary = *tables.AllocationsOf("web").back();
  Runs(canary, "healthy: true");
  now_ms += 899'999;
  EXPECT_EQ(Summary(), "healthy 1/1");
  ++now_ms;
  EXPECT_EQ(Summary(), "degraded 1/1, warning deployment_stuck");
  EXPECT_THAT(Assess().problems.at(0).what, HasSubstr("not been promoted"));
  Fails(canary);
  EXPECT_THAT(Summary(), HasSubstr("degraded 1/1, warning job_failing"));
}

TEST_F(JobHealthTest, TheCacheSeesEveryReport) {
  AddHosts(8);
  Launch(JobOf("web", 100, kChecked));
  JobHealthCache cache;
  const auto cached = [&] {
    return cache.Assess(tables, *tables.FindJob("web"), now_ms).health;
  };
  for (const Allocation* one : tables.AllocationsOf("web")) Runs(*one, kPasses);
  EXPECT_EQ(cached(), Health::kHealthy);
  EXPECT_EQ(cached(), Health::kHealthy);
  Runs(Newest("web", 99), kFails);
  EXPECT_EQ(cached(), Health::kStarting);
  now_ms += 30'000;
  EXPECT_EQ(cached(), Health::kDegraded);
}

TEST(HealthTextTest, NamesStayTextInLinksAndCommands) {
  EXPECT_EQ(JobLink(JobKey("team", "a/b@c")), "/ui/jobs/a%2Fb%40c@team");
  EXPECT_EQ(WordForShell("a/b"), "a/b");
  EXPECT_EQ(WordForShell("a;b"), "NAME");
}

}  // namespace
}  // namespace jaco::jobs
