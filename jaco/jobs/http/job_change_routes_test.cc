#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/app/testing/route_fixture.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using JobChangeRoutesTest = net::JobRoutesTest;

constexpr char kScheduler[] = "/v1/operator/scheduler/configuration";

TEST_F(JobChangeRoutesTest, VersionsAreRevertedAndMarked) {
  EXPECT_EQ(Asked("/v1/job/a/b/revert",
                  R"({"JobID":"a/b","JobVersion":2,"EnforcePriorVersion":0})"),
            R"(job_revert { job_id: "a/b" number: 2 prior_number: 0 })");
  EXPECT_EQ(Asked("/v1/job/a/revert",
                  R"({"JobVersion":0,"EnforcePriorVersion":null})"),
            R"(job_revert { job_id: "a" })");
  EXPECT_EQ(Asked("/v1/job/a/stable", R"({"JobVersion":1,"Stable":true})"),
            R"(job_stable { job_id: "a" number: 1 stable: true })");
  EXPECT_EQ(Asked("/v1/job/a/revert", "{}"),
            "400 JobVersion must be specified");
  EXPECT_THAT(Asked("/v1/job/a/revert", R"({"JobVersion":-1})"),
              HasSubstr("must be 0 or more"));
  EXPECT_EQ(Asked("/v1/job/a/stable", R"({"JobID":"b","JobVersion":1})"),
            "400 Job ID does not match");
  PutRow(*jobs_.rows.FindVersion(10), "stable: true");
  EXPECT_EQ(Get("/v1/job/web/versions").At("/Versions/0/Stable"), "true");
}

TEST_F(JobChangeRoutesTest, ScalingRequiresValidGroupAndCount) {
  const auto scale = [this](const std::string& more) {
    return Asked("/v1/job/web/scale",
                 R"({"Target":{"Group":"g"},)" + more + "}");
  };
  EXPECT_EQ(scale(R"("Count":0,"Message":"m","JobModifyIndex":0)"),
            R"(job_scale { job_id: "web" group: "g" message: "m" })");
  EXPECT_EQ(
      scale(R"("Count":3,"JobModifyIndex":9)"),
      R"(job_scale { job_id: "web" group: "g" count: 3 version_index: 9 })");
  for (const char* bad : {R"("Count":-1)", R"("Count":4294967297)",
                          R"("Count":"1")", R"("Count":1,"Error":true)"}) {
    EXPECT_THAT(scale(bad), StartsWith("400 ")) << bad;
  }
  EXPECT_THAT(Asked("/v1/job/web/scale", R"({"Count":1})"),
              StartsWith("400 missing task group"));
  EXPECT_THAT(scale(R"("Count":null,"Error":true)"),
              HasSubstr("without a Count is not kept"));
  EXPECT_EQ(Asked("/v1/job/x/scale", R"({"Target":{"Group":"g"}})"),
            R"(404 job "x" not found)");
  EXPECT_THAT(Asked("/v1/job/web/scale", R"({"Target":{"Group":"x"}})"),
              StartsWith(R"(400 task group "x" specified)"));
}

TEST_F(JobChangeRoutesTest, TheScaleHasTheNewestEventFirst) {
  PutRow(*jobs_.rows.FindJob("web"),
         R"(scalings { group: 'g' count: 1 index: 9 }
      scalings { group: 'other' } scalings { group: 'g' previous_count: 1 count: 2 index: 10 })");
  jobs_.AddAllocation("stopped");
  ChangeAllocation("stopped", "stop: STOP_REASON_NOT_NEEDED");
  const net::Got got = Get("/v1/job/web/scale");
  EXPECT_EQ(got.At("/TaskGroups/g/Running"), "1");
  EXPECT_EQ(got.At("/TaskGroups/g/Events/0/Count"), "2");
  EXPECT_THAT(got.At("/TaskGroups/g/Events/0/EvalID"),
              HasSubstr(RouteJobs::kEvaluation));
  EXPECT_EQ(got.At("/TaskGroups/g/Events/1/EvalID"), "null");
  EXPECT_EQ(got.At("/TaskGroups/g/Events/2"), "absent");
}

TEST_F(JobChangeRoutesTest, ChildrenAreDispatchedAndLaunched) {
  EXPECT_EQ(
      Asked(
          "/v1/job/a/dispatch?idempotency_token=t",
          R"({"Payload":"aGk=","Meta":{"k":"v"},"IdPrefixTemplate":"p","Priority":0})"),
      R"(job_dispatch { job_id: "a" payload: "hi" meta { key: "k" value: "v" } )"
      R"(id_prefix: "p" idempotency_token: "t" })");
  EXPECT_EQ(Asked("/v1/job/a/dispatch", R"({"Payload":"?"})"),
            "400 the Payload is not base64");
  EXPECT_THAT(Asked("/v1/job/a/dispatch", R"({"Priority":7})"),
              HasSubstr("not supported"));
  EXPECT_THAT(Asked("/v1/job/a/dispatch?idempotency_token=%FF"),
              HasSubstr("not UTF-8"));
  EXPECT_EQ(Asked("/v1/job/a/periodic/force"), R"(job_force { job_id: "a" })");
  jobs_.outcome.clear_evaluation_ids();
  jobs_.outcome.set_child_id("a/dispatch-1");
  const net::Got got = Put("/v1/job/a/dispatch");
  EXPECT_EQ(got.At("/DispatchedJobID"), R"("a/dispatch-1")");
  EXPECT_EQ(got.At("/EvalID"), R"("")");
}

TEST_F(JobChangeRoutesTest, AParentShowsItsChildrenAndLaunches) {
  jobs_.next_launch_unix_ms = 2000;
  EXPECT_EQ(Get("/v1/job/web").At("/NextLaunch"), "absent");
  PutRow(*jobs_.rows.FindVersion(10), "job { periodic { crons: '@daily' } }");
  PutRow(*jobs_.rows.FindJob("web"), "skipped_unix_ms: 1000");
  jobs_.AddJob("web/periodic-1", 20);
  PutRow(*jobs_.rows.FindVersion(20), "job { parent_id: 'web' }");
  PutRow(*jobs_.rows.FindJob("web/periodic-1"), "parent_id: 'web'");
  const net::Got job = Get("/v1/job/web");
  EXPECT_EQ(job.At("/NextLaunch"), R"("1970-01-01T00:00:02Z")");
  EXPECT_EQ(job.At("/LastSkippedLaunch"), R"("1970-01-01T00:00:01Z")");
  const net::Got all = Get("/v1/jobs");
  EXPECT_EQ(all.At("/0/Periodic"), "true");
  EXPECT_EQ(all.At("/0/JobSummary/Children"),
            R"({"Pending":0,"Running":0,"Dead":1})");
  EXPECT_EQ(all.At("/1/ParentID"), R"("web")");
  EXPECT_EQ(Get("/v1/jobs?filter=Periodic+is+not+nil").Ids(),
            std::vector<std::string>{"web"});
  PutRow(*jobs_.rows.FindVersion(10), "stop: true");
  EXPECT_EQ(Get("/v1/job/web").At("/NextLaunch"), "null");
}

TEST_F(JobChangeRoutesTest, PreemptionsShowInPlansAndAllocations) {
  jobs_.dry_run.groups["g"] = {.canary = 1, .preemptions = 1};
  jobs_.dry_run.victims = {allocation_};
  const net::Got plan = Put("/v1/job/a/b/plan", Body(R"(,"Diff":true)"));
  EXPECT_EQ(plan.At("/Annotations/DesiredTGUpdates/g/Preemptions"), "1");
  EXPECT_EQ(plan.At("/Annotations/PreemptedAllocs/0/JobID"), R"("web")");
  EXPECT_EQ(plan.At("/Diff/TaskGroups/0/Updates/canary"), "1");
  ChangeAllocation(allocation_,
                   R"(stop: STOP_REASON_PREEMPTED preempted_by: 'x' victims: 'y'
      tasks { name: 't' events { type: 'Terminated' oom_killed: true } })");
  const net::Got got = Get("/v1/allocation/" + allocation_);
  EXPECT_EQ(got.At("/DesiredStatus"), R"("evict")");
  EXPECT_EQ(got.At("/PreemptedByAllocation"), R"("x")");
  EXPECT_EQ(got.At("/PreemptedAllocations"), R"(["y"])");
  EXPECT_EQ(got.At("/TaskStates/t/Events/0/Details/oom_killed"), R"("true")");
}

TEST_F(JobChangeRoutesTest, ReadsShowTheMeshAndWaitingGroups) {
  PutRow(*jobs_.rows.FindHost(RouteJobs::kHost),
         "facts { mesh { unavailable: 'no nft' } }");
  EXPECT_EQ(Get(host_).At("/Mesh/Unavailable"),
            R"("ISOLATION_UNAVAILABLE: no nft")");
  PutRow(*jobs_.rows.FindJob("web"), "waiting { name: 'g' awaited: 'db' }");
  EXPECT_EQ(Get("/v1/job/web").At("/WaitingGroups"), R"({"g":["db"]})");
}

TEST_F(JobChangeRoutesTest, TheSchedulerIsConfigured) {
  const net::Got got = Get(kScheduler);
  EXPECT_EQ(got.At("/SchedulerConfig/SchedulerAlgorithm"), R"("spread")");
  EXPECT_EQ(Asked(kScheduler, got.At("/SchedulerConfig")),
            R"(scheduler_change { config { mesh_pool: "10.248.0.0/16" } })");
  EXPECT_EQ(
      Asked(
          std::string(kScheduler) + "?cas=0",
          R"({"SchedulerAlgorithm":"binpack","PreemptionConfig":{"BatchSchedulerEnabled":true}})"),
      "scheduler_change { config { binpack: true system_does_not_preempt: true "
      "batch_preempts: true } check_index: 0 }");
  EXPECT_EQ(Asked(kScheduler, R"({"PauseEvalBroker":true})"),
            "400 PauseEvalBroker is not supported yet");
  EXPECT_THAT(Asked(kScheduler, R"({"SchedulerAlgorithm":"x"})"),
              StartsWith("400 invalid scheduler"));
  EXPECT_THAT(Asked(kScheduler, ""), StartsWith("400 "));
  jobs_.outcome.set_unchanged(true);
  EXPECT_EQ(Put(kScheduler, "{}").At("/Updated"), "false");
}

TEST_F(JobChangeRoutesTest,
       ANodeReportsWhyItCannotIsolateAndWhatItsDrainLeaves) {
  PutRow(*jobs_.rows.FindHost(RouteJobs::kHost),
         R"(drain { ignore_system_jobs: true }
      facts { attributes { key: 'unique.isolation_unavailable' value: 'no runc' } })");
  const net::Got got = Get(host_);
  EXPECT_EQ(got.At("/Drivers/exec/Healthy"), "false");
  EXPECT_EQ(got.At("/Drivers/exec/HealthDescription"),
            R"("ISOLATION_UNAVAILABLE: no runc")");
  EXPECT_EQ(got.At("/DrainStrategy/IgnoreSystemJobs"), "true");
  EXPECT_THAT(
      Asked(host_ + "/drain", R"({"DrainSpec":{"IgnoreSystemJobs":true}})"),
      HasSubstr("ignore_system_jobs: true"));
}

TEST_F(JobChangeRoutesTest, NarrowCapabilityAllowsOnlyItsRoutes) {
  const std::vector<net::HttpRequest> requests = {
      {"PUT", "/v1/jobs", ""},
      {"PUT", "/v1/job/web/dispatch", ""},
      {"PUT", "/v1/job/web/scale", ""},
      {"GET", "/v1/job/web/scale", ""},
      {"DELETE", "/v1/job/web", ""},
      {"DELETE", "/v1/job/web?purge=true", ""},
      {"PUT", "/v1/deployment/fail/x", ""},
      {"PUT", kScheduler, ""}};
  const auto open = [&](uint32_t granted) {
    const auto rights = std::make_shared<server::Permissions>();
    rights->granted = granted;
    caller_.rights = rights;
    std::string marks;
    for (const net::HttpRequest& one : requests)
      marks += Ask(one).status == 403 ? '-' : 'y';
    return marks;
  };
  EXPECT_EQ(open(server::kDispatchJobs), "-y------");
  EXPECT_EQ(open(server::kScaleJobs), "--y-----");
  EXPECT_EQ(open(server::kReadJobs), "---y----");
  EXPECT_EQ(open(server::kStopJobs), "----y---");
  EXPECT_EQ(open(server::kSubmitJobs), "yyy-yyy-");
}

}  // namespace
}  // namespace jaco::jobs::http
