// Implements `jaco status`.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/endpoints.h"
#include "jaco/compose/cli/images/deployed_images.h"
#include "jaco/compose/cli/other_jobs.h"
#include "jaco/compose/cli/replica_selection.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/compose/cli/stack_logs.h"
#include "jaco/compose/cli/stack_namespace.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/net/api/query.h"

namespace jaco::compose::cli {
namespace {

struct ViewOptions : ReplicaSelection {
  bool follow = false;
};

std::optional<std::vector<jobs::cli::JobStatusView>> StatusViewsOf(
    jobs::cli::JobClient& client, const cmd::Json& stubs,
    const ViewOptions& options) {
  std::vector<jobs::cli::JobStatusView> views;
  for (const cmd::Json& stub : stubs.Items()) {
    const std::string id = stub["ID"].Text();
    if (!jobs::cli::IsComposed(stub) ||
        (!options.target.empty() && id != options.deployment()))
      continue;
    const auto job = client.GetIfAny(jobs::cli::PathOf("job", id));
    if (job && job->IsNull()) continue;
    const auto view =
        job ? jobs::cli::FetchJobStatusView(client, *job) : std::nullopt;
    if (!view) return std::nullopt;
    views.push_back(*view);
    views.back().health = jobs::cli::HealthReport::FetchJob(client, id);
  }
  return views;
}

std::string StateOf(const jobs::cli::JobStatusView& view) {
  const std::string update = view.deployment["Status"].Text();
  if (view.job["Stop"].IsTrue()) return "stopped";
  if (jobs::cli::HasFailedDeployment(view)) return "failed";
  if (update == "paused") return update;
  if (!jobs::cli::UnplacedOf(view.evaluations).Members().empty())
    return "pending";
  if (update == "running") return "updating";
  const cmd::Json health = view.health.OfJob(view.job);
  if (health.IsNull()
          ? !jobs::cli::FailingOf(view.job, view.allocations).empty()
          : !health["problems"].Items().empty())
    return "degraded";
  return view.job["WaitingGroups"].IsNull() ? "active" : "updating";
}

std::string StateOfReplica(const cmd::Json& allocation, const cmd::Json& task) {
  if (!jobs::cli::IsWanted(allocation)) return "stopping";
  if (allocation["NodeDown"].IsTrue()) return "node down";
  const std::string state = task["State"].Text();
  if (jobs::cli::HasEnded(allocation) || state.empty())
    return allocation["ClientStatus"].Text();
  if (state != "dead") return state;
  return task["Failed"].IsTrue() ? "failed" : "complete";
}

std::string HealthOfReplica(const cmd::Json& allocation,
                            const jobs::cli::HealthReport& report) {
  if (!report.jobs().empty()) return jobs::cli::HealthOf(allocation, report);
  // An older server has only the deployment's verdict, which never changes.
  return jobs::cli::IsHealthy(allocation) &&
                 !jobs::cli::WhyItFails(allocation).empty()
             ? "failing"
             : jobs::cli::HealthOf(allocation);
}

void AddReplicaRows(const jobs::cli::JobStatusView& view,
                    const ViewOptions& options, cmd::Rows& rows) {
  for (const cmd::Json& one : ReplicasOf(view.job, view.allocations, options)) {
    for (const std::string& service : options.ServicesIn(view.job, one)) {
      const cmd::Json task = one["TaskStates"][service];
      rows.push_back(
          {ReplicaName(view.job, service, one), cmd::ShortId(one["ID"]),
           one["NodeName"].Text(), absl::StrCat(RevisionOf(one["JobVersion"])),
           StateOfReplica(one, task), HealthOfReplica(one, view.health),
           absl::StrCat(task["Restarts"].Number()),
           jobs::cli::HasEnded(one) ? "" : one["MeshAddress"].Text()});
    }
  }
}

std::string FormatTables(const std::vector<jobs::cli::JobStatusView>& views,
                         const ViewOptions& options) {
  if (views.empty()) return "";
  std::string idle, digests;
  cmd::Rows deployments = {{"DEPLOYMENT", "REVISION", "STATUS", "HEALTH"}};
  cmd::Rows replicas = {{"REPLICA", "ALLOCATION", "HOST", "REVISION", "STATE",
                         "HEALTH", "RESTARTS", "ADDRESS"}};
  for (const jobs::cli::JobStatusView& view : views) {
    deployments.push_back(
        {view.job["ID"].Text(), absl::StrCat(RevisionOf(view.job["Version"])),
         StateOf(view),
         jobs::cli::FormatJobHealth(view.health.OfJob(view.job))});
    AddReplicaRows(view, options, replicas);
    idle += jobs::cli::Section(
        "Stopped and scheduled services of " + view.job["ID"].Text(),
        FormatIdleServices(view.job, options.service()));
    if (!options.target.empty())
      digests = FormatImages(view.job, options.service());
  }
  if (views.front().health.jobs().empty()) {
    for (auto& row : deployments) row.pop_back();
  }
  if (std::all_of(replicas.begin() + 1, replicas.end(),
                  [](const auto& row) { return row.back().empty(); })) {
    for (auto& row : replicas) row.pop_back();
  }
  return absl::StrCat(
      "Deployments\n", cmd::Columns(deployments),
      jobs::cli::Section("Replicas",
                         replicas.size() == 1 ? "" : cmd::Columns(replicas)),
      idle, digests);
}

// Returns the endpoints of each job, or nullopt after an error.
std::optional<std::vector<ComposeEndpoints>> EndpointsOf(
    jobs::cli::JobClient& client,
    const std::vector<jobs::cli::JobStatusView>& views,
    const ViewOptions& options) {
  std::vector<ComposeEndpoints> all;
  for (const jobs::cli::JobStatusView& view : views) {
    const auto endpoints = FetchEndpoints(
        client, view.job, GroupsByService(view.job)[options.service()]);
    if (!endpoints) return std::nullopt;
    all.push_back(*endpoints);
  }
  return all;
}

std::string NoteIfOutdated(const cmd::Json& job) {
  if (job["Stop"].IsTrue() || !HasContainers(job) ||
      job["TaskGroups"].Items()[0]["Durable"].IsTrue())
    return "";
  return "\n" +
         cmd::Line("Note: stack ", job["ID"].Text(),
                   " was applied below feature level 10, so a reboot or a "
                   "drain can discard the data outside its volumes; run `jaco "
                   "apply` once all servers and agents are upgraded");
}

// Returns the problems of each job, or nullopt after an error.
std::optional<std::string> FormatTroubles(
    jobs::cli::JobClient& client,
    const std::vector<jobs::cli::JobStatusView>& views) {
  std::string text;
  for (const jobs::cli::JobStatusView& view : views) {
    const auto checks = jobs::cli::FailingChecksOf(client, view);
    if (!checks) return std::nullopt;
    text += jobs::cli::Section(
        "Problems of " + view.job["ID"].Text(),
        jobs::cli::FormatJobProblems(
            view.health.OfJob(view.job),
            *checks + jobs::cli::DescribeProblemsOf(view, absl::Now())));
    text += NoteIfOutdated(view.job);
  }
  return text;
}

std::string JsonOfStatusViews(
    const std::vector<jobs::cli::JobStatusView>& views,
    const std::vector<ComposeEndpoints>& endpoints,
    const ViewOptions& options) {
  std::vector<std::string> items;
  for (size_t i = 0; i < views.size(); ++i) {
    const jobs::cli::JobStatusView& view = views[i];
    const cmd::Json health = view.health.OfJob(view.job);
    const cmd::Json waiting = view.job["WaitingGroups"];
    std::vector<std::string> replicas;
    for (const cmd::Json& one : ReplicasOf(view.job, view.allocations, options))
      replicas.push_back(one.Serialize());
    items.push_back(absl::StrCat(
        R"({"Name":)", view.job["ID"].Serialize(), R"(,"Revision":)",
        RevisionOf(view.job["Version"]), R"(,"Status":)",
        cmd::JsonString(StateOf(view)), R"(,"Allocations":[)",
        absl::StrJoin(replicas, ","), "]",
        waiting.IsNull() ? "" : R"(,"Waiting":)" + waiting.Serialize(),
        JsonMembersOf(endpoints[i]),
        health.IsNull() ? "" : R"(,"Health":)" + health.Serialize(), "}"));
  }
  return absl::StrCat("[", absl::StrJoin(items, ","), "]");
}

// Puts the other jobs after the description of the stacks, which may be empty.
std::string WithOtherJobs(const std::string& stacks, const OtherJobs& others) {
  if (!stacks.empty()) return stacks + others.text;
  // Scripts look for this line, but it must not suggest that all is well.
  return others.are_healthy ? "No deployments\n" + others.text
                            : others.text.substr(1);
}

bool IsOtherJob(jobs::cli::JobClient& client, const std::string& id) {
  if (id.empty()) return false;
  const cmd::Json job = client.GetIfAllowed(jobs::cli::PathOf("job", id));
  return !job.IsNull() && !jobs::cli::IsComposed(job);
}

int ShowStatus(jobs::cli::JobClient& client, const ViewOptions& options) {
  if (IsOtherJob(client, options.target))
    return ShowOtherJob(client, options.target, options.follow);
  if (!options.target.empty() && !FindTarget(client, options)) return 1;
  if (options.follow) cmd::EndWellWhenInterrupted();
  for (std::optional<std::string> shown;;
       absl::SleepFor(client.world().follow_every)) {
    const auto stubs = client.Get("/v1/jobs?meta=true&prefix=" +
                                  net::PercentEncode(options.deployment()));
    const auto views =
        stubs ? StatusViewsOf(client, *stubs, options) : std::nullopt;
    const auto endpoints =
        views ? EndpointsOf(client, *views, options) : std::nullopt;
    if (!endpoints) return 1;
    const std::string tables =
        FormatTables(*views, options) + FormatEndpoints(*endpoints);
    const OtherJobs others = options.target.empty() && client.wants_table()
                                 ? DescribeOtherJobs(client, *stubs)
                                 : OtherJobs();
    if (tables + others.text == shown) continue;
    const bool first = !std::exchange(shown, tables + others.text);
    const auto troubles = FormatTroubles(client, *views);
    if (!troubles) return 1;
    const int code = client.wants_table()
                         ? client.Say(absl::StrCat(
                               first ? "" : "---\n",
                               WithOtherJobs(tables + *troubles, others)))
                         : client.session().PrintBody(
                               JsonOfStatusViews(*views, *endpoints, options));
    if (code != 0 || !options.follow) return code;
  }
}

}  // namespace

void AddComposeViewCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ViewOptions>();
  AddStackCommand(
      line, "status", "Show the status and problems of stacks and jobs",
      "status shop/web", jobs::cli::WithOptions(options, ShowStatus),
      StackIn(&options->target))
      .Option("stack", &options->target,
              "Show only this STACK, STACK/SERVICE or JOB")
      .Flag("-w,--watch", &options->follow,
            "Print the status again after each change")
      .Output();
  AddStackLogCommands(line);
}

}  // namespace jaco::compose::cli
