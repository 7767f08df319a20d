// Tests how the compose commands change jobs and judge replicas.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::compose::cli {
namespace {

constexpr char kServicesOfShop[] = R"(
services:
  db: {image: db, volumes: ["rows:/rows", /scratch, /rows/inner, "./etc:/etc:ro"]}
  migrate: {image: app, depends_on: [db], volumes: ["./sql:/sql"]}
  web:
    image: app
    ports: ["80:80"]
    scale: 2
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {rows: {}}
)";

ComposedJob ShopOfFiles(const std::string& compose,
                        const std::string& overlay = "") {
  ComposeFiles files;
  files.project.name = "shop";
  files.workstation.working_directory = "/shop";
  files.workstation.kind_of = [](const std::string&) {
    return PathKind::kDirectory;
  };
  files.workstation.read =
      [&](const std::string& path) -> absl::StatusOr<std::string> {
    if (path == "compose.yaml") return compose;
    if (path == "jaco.yaml") return overlay;
    return MakeError(ErrorCode::kNotFound, path);
  };
  return ReadCompose(files).value();
}

cmd::Json JsonWithSingleQuotes(const std::string& text) {
  return cmd::Json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
}

TEST(ServiceGroupsTest, AStopKeepsTheContainersAndTheCount) {
  const jobs::Job running = ShopOfFiles(kServicesOfShop).job;
  jobs::Job job = running;
  jobs::MarkStopped(*job.mutable_groups(2));
  jobs::MarkStopped(*job.mutable_groups(2));
  job = StackOfJson(JsonOfStack(job)).value();
  EXPECT_TRUE(jobs::IsStopped(job.groups(2)));
  EXPECT_EQ(job.groups(2).count(), 0);
  EXPECT_FALSE(jobs::NeedsReplacing(running, job, "web"));
  EXPECT_TRUE(StopsMoreServices(JsonOfStack(running), JsonOfStack(job)));
  EXPECT_FALSE(StopsMoreServices(JsonOfStack(job), JsonOfStack(job)));
  EXPECT_THAT(FormatIdleServices(JsonOfStack(job), ""),
              testing::HasSubstr("web      stopped"));
  jobs::MarkStarted(*job.mutable_groups(2));
  EXPECT_EQ(JsonOfStack(job).Serialize(), JsonOfStack(running).Serialize());
}

TEST(ServiceGroupsTest, AnUpdateLeavesTheOtherGroups) {
  const jobs::Job deployed = ShopOfFiles(kServicesOfShop).job;
  const jobs::Job wanted =
      ShopOfFiles(
          absl::StrReplaceAll(kServicesOfShop, {{"image: ", "image: x"}}))
          .job;
  jobs::Job job = CombineGroups(wanted, {"web"}, deployed, {"db", "migrate"});
  EXPECT_EQ(job.groups(2).tasks(0).image(), "xapp");
  EXPECT_FALSE(jobs::NeedsReplacing(deployed, job, "db"));
  EXPECT_FALSE(jobs::NeedsReplacing(deployed, job, "migrate"));
  EXPECT_FALSE(job.groups(1).rerun_for_dependents());
  job = CombineGroups(wanted, {"web"}, deployed, {});
  EXPECT_EQ(job.groups_size(), 1);
  EXPECT_THAT(jobs::ValidationErrorsOf(job), testing::IsEmpty());
}

TEST(ServiceGroupsTest, SelectsServicesAndTheirInputs) {
  ComposedJob composed = ShopOfFiles(kServicesOfShop);
  EXPECT_THAT(WithDependencies(composed.job, {"migrate"}),
              testing::ElementsAre("db", "migrate"));
  EXPECT_THAT(WithoutDependencies(composed.job, {"db", "web"}),
              testing::ElementsAre("web"));
  EXPECT_EQ(GroupsOfServices(composed.job, {"wbe"}).status().message(),
            "there is no service \"wbe\"; the services are: db, migrate, web");
  KeepInputsOf({"db", "web"}, composed);
  EXPECT_EQ(composed.packs.size(), 1);
  EXPECT_EQ(composed.binds.size(), 0);
  KeepInputsOf({"web"}, composed);
  EXPECT_EQ(composed.packs.size(), 0);
  EXPECT_EQ(composed.pulls.size(), 1);
}

TEST(ServiceJobsTest, ARunSharesNamedVolumesButTakesNoRequests) {
  const jobs::Job stack = ShopOfFiles(kServicesOfShop).job;
  const jobs::Job db = RunJobOf(stack, stack.groups(0), "1");
  std::vector<std::string> targets;
  for (const jobs::Mount& mount : db.groups(0).tasks(0).container().mounts())
    targets.push_back(mount.target());
  EXPECT_THAT(targets, testing::UnorderedElementsAre("/etc", "/rows"));
  EXPECT_THAT(db.groups(0).tasks(0).container().inner_volumes(),
              testing::UnorderedElementsAre("/rows/inner", "/scratch"));
  const jobs::Job web = RunJobOf(stack, stack.groups(2), "1");
  EXPECT_THAT(jobs::ValidationErrorsOf(web), testing::IsEmpty());
  EXPECT_EQ(web.groups(0).count(), 1);
  EXPECT_EQ(web.groups(0).ingress_ports_size(), 0);
  EXPECT_EQ(web.groups(0).network().meshes(0).name(), "shop_default");
  EXPECT_EQ(web.groups(0).network().meshes(0).aliases_size(), 0);
}

TEST(ServiceJobsTest, OnlyAMarkedJobActsAsItsStack) {
  const jobs::Job stack =
      ShopOfFiles(kServicesOfShop, "services: [{name: db, schedule: '@daily'}]")
          .job;
  const jobs::Job schedule = ScheduleJobOf(stack, stack.groups(0));
  EXPECT_THAT(jobs::ValidationErrorsOf(schedule), testing::IsEmpty());
  EXPECT_EQ(images::OwnerOf(schedule), "shop");
  jobs::Job job = schedule;
  job.set_id("other/schedule-db");
  EXPECT_EQ(images::OwnerOf(job), job.id());
  job = schedule;
  job.set_dispatched(true);
  EXPECT_EQ(images::OwnerOf(job), job.id());
  // Servers of an earlier release would have accepted this one unchecked.
  job = schedule;
  job.mutable_groups(0)->mutable_tasks(0)->mutable_container()->Clear();
  EXPECT_EQ(images::OwnerOf(job), job.id());
}

TEST(ServiceWatchTest, AReplicaThatExitedJustBeforeItsStopStillCounts) {
  const auto counts = [](const std::string& last_event) {
    return CountsAsReplica(JsonWithSingleQuotes(
        "{'DesiredStatus':'stop','ClientStatus':'complete','TaskStates':{'a':{"
        "'Events':[{'Type':'" +
        last_event + "'}]}}}"));
  };
  EXPECT_TRUE(counts("Terminated"));
  EXPECT_FALSE(counts("Killed"));
}

// `replica` and `job` are JSON members, each with a leading comma.
ServiceProgress ProgressOfReplica(ServiceGoal goal, const std::string& replica,
                                  const std::string& job = "",
                                  const std::string& health = "{}") {
  jobs::cli::JobStatusView view;
  view.health = jobs::cli::HealthReport(JsonWithSingleQuotes(health));
  view.job = JsonWithSingleQuotes(
      "{'ID':'s','Version':1,'TaskGroups':[{'Name':'a','Count':1},{'Name':'b',"
      "'Count':1}]" +
      job + "}");
  view.allocations = JsonWithSingleQuotes(
      "[{'Name':'s.a[0]','TaskGroup':'a','DesiredStatus':'run','JobVersion':1,"
      "'ClientStatus':'running','TaskStates':{'a':{'StartedAt':'2026-01-01T00:"
      "00:00Z'}}" +
      replica + "}]");
  return AssessServices(view, {{job.empty() ? "a" : "b", goal}});
}

TEST(ServiceWatchTest, WaitsForAReplicaThatStartsAfterAReboot) {
  const auto after = [](const std::string& event) {
    return ProgressOfReplica(
        ServiceGoal::kHealthy,
        ",'DeploymentStatus':{'Healthy':false},'TaskStates':{'a':{'Restarts':5,"
        "'Events':[{'Type':'Failed Restoring Task'},{'Type':'" +
            event + "'}]}}");
  };
  EXPECT_EQ(after("Restarting"), ServiceProgress::kPending);
  EXPECT_EQ(after("Terminated"), ServiceProgress::kStuck);
  EXPECT_EQ(after("Driver Failure"), ServiceProgress::kStuck);
}

TEST(ServiceWatchTest, GivesUpOnACheckThatFailsAfterAReboot) {
  const auto because = [](const std::string& why) {
    return ProgressOfReplica(
        ServiceGoal::kHealthy,
        ",'ID':'1','TaskStates':{'a':{'Restarts':1,'Events':["
        "{'Type':'Failed Restoring Task'},{'Type':'Started'}]}}",
        "",
        "{'jobs':[{'replicas':[{'allocation':'1','health':'failing','why':'" +
            why + "'}]}]}");
  };
  EXPECT_EQ(because("task a failed"), ServiceProgress::kPending);
  EXPECT_EQ(because("check a fails"), ServiceProgress::kStuck);
}

TEST(ServiceWatchTest, TellsAStartFromAFailure) {
  using enum ServiceGoal;
  using enum ServiceProgress;
  const std::string failed = ",'ClientStatus':'failed'";
  EXPECT_EQ(ProgressOfReplica(kStarted, ""), kReached);
  EXPECT_EQ(ProgressOfReplica(kHealthy, ""), kPending);
  EXPECT_EQ(ProgressOfReplica(kStarted, ",'JobVersion':0"), kPending);
  EXPECT_EQ(ProgressOfReplica(kStarted, ",'NodeDown':true"), kStuck);
  EXPECT_EQ(ProgressOfReplica(kStarted, failed), kReached);
  EXPECT_EQ(ProgressOfReplica(kStarted, failed + ",'TaskStates':{}"), kStuck);
  EXPECT_EQ(ProgressOfReplica(kHealthy, failed), kStuck);
  EXPECT_EQ(ProgressOfReplica(kCompleted, failed), kStuck);
  const std::string waits = ",'WaitingGroups':{'b':['a']}";
  EXPECT_EQ(ProgressOfReplica(kStarted, "", waits), kPending);
  EXPECT_EQ(ProgressOfReplica(kStarted, failed, waits), kStuck);
}

}  // namespace
}  // namespace jaco::compose::cli
