#include "jaco/jobs/cli/deployment_commands.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_regions.h"
#include "jaco/jobs/cli/output/command_rollout.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

constexpr char kDeploymentIdHelp[] = "Deployment ID or ID prefix";
constexpr char kDeploymentDetachHelp[] = "Do not follow the deployment";

struct DeploymentOptions {
  std::string id;
  std::optional<std::string> job;
  std::vector<std::string> groups;
  std::vector<std::string> healthy;
  std::vector<std::string> unhealthy;
  bool follow = false;
  bool detach = false;
};

std::optional<cmd::Json> DeploymentsOf(
    JobClient& client, const std::optional<std::string>& job_id) {
  if (!job_id) return client.Get("/v1/deployments");
  const auto job = client.FindJob(*job_id);
  if (!job) return std::nullopt;
  return client.Get(PathOf("job", (*job)["ID"].Text(), "/deployments"));
}

int List(JobClient& client, const DeploymentOptions& options) {
  const auto list = DeploymentsOf(client, options.job);
  if (!list) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(list->Serialize());
  std::vector<cmd::Json> all = list->Items();
  if (all.empty()) return client.Say("No deployments.\n");
  std::ranges::stable_sort(all, std::greater(), [](const cmd::Json& one) {
    return one["CreateIndex"].Number();
  });
  cmd::Rows rows = {
      {"ID", "JOB", "VERSION", "STATUS", "CREATED", "DESCRIPTION"}};
  for (const cmd::Json& one : all) {
    rows.push_back({cmd::ShortId(one["ID"]), one["JobID"].Text(),
                    absl::StrCat(one["JobVersion"].Number()),
                    one["Status"].Text(),
                    cmd::Ago(one["CreateTime"], absl::Now()),
                    one["StatusDescription"].Text()});
  }
  AddNamespaceColumn(all, rows);
  return client.Say(cmd::Columns(rows));
}

std::string FormatPeerRegions(JobClient& client, const cmd::Json& deployment) {
  if (!deployment["IsMultiregion"].IsTrue()) return "";
  const std::string job_id = deployment["JobID"].Text();
  return FormatRegions(client, job_id,
                       RegionsOf(client.GetIfAllowed(PathOf("job", job_id))));
}

// Returns the latest deployment of the job or stack `name`. Returns a null
// value if there is none, or if `name` is also the prefix of a deployment's ID.
cmd::Json LatestDeploymentOf(JobClient& client, const std::string& name) {
  if (name.empty()) return {};
  cmd::Json latest = client.GetIfAllowed(PathOf("job", name, "/deployment"));
  if (latest.IsNull()) return latest;
  for (const cmd::Json& one : client.GetIfAllowed("/v1/deployments").Items()) {
    if (one["ID"].Text().starts_with(name)) return {};
  }
  return latest;
}

int Show(JobClient& client, const DeploymentOptions& options) {
  if (options.follow && !client.wants_table()) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "give either --follow or --output");
  }
  const cmd::Json latest = LatestDeploymentOf(client, options.id);
  const auto one = latest.IsNull() ? client.FindDeployment(options.id) : latest;
  if (!one) return 1;
  const std::string id = (*one)["ID"].Text();
  if (options.follow) return FollowDeployment(client, id);
  const auto all = client.Get(PathOf("deployment/allocations", id));
  if (!all) return 1;
  if (!client.wants_table()) {
    return client.session().PrintBody(
        JsonObject({{"Deployment", *one}, {"Allocations", *all}}));
  }
  const std::string job_id = (*one)["JobID"].Text();
  cmd::Rows head = {{"ID:", id},
                    {"Job:", job_id},
                    {"Created:", cmd::Moment((*one)["CreateTime"])}};
  const JobTerms terms(client.GetIfAllowed(PathOf("job", job_id)));
  if (terms.is_stack())
    head.push_back(
        {"Stack:", terms.NameVersion((*one)["JobVersion"].Number())});
  return client.Say(absl::StrCat(
      DescribeDeploymentStatus(*one), "\n", cmd::Columns(head),
      Section("Groups", FormatProgress(*one)),
      Section("Regions", FormatPeerRegions(client, *one)),
      Section("Allocations", FormatAllocations(*all, absl::Now()))));
}

// Sends a change and returns the updated deployment. `members` are appended to
// the request body after the ID. The request is not retried, because the
// servers would reject a duplicate.
std::optional<cmd::Json> Change(JobClient& client, const cmd::Json& deployment,
                                absl::string_view verb,
                                const std::string& members) {
  const std::string id = deployment["ID"].Text();
  if (!IsActive(deployment)) {
    client.Fail(ErrorCode::kConflict,
                absl::StrCat("deployment ", id.substr(0, 8), " has ended: ",
                             deployment["StatusDescription"].Text()));
    return std::nullopt;
  }
  const auto answer = client.PutOnce(
      PathOf(absl::StrCat("deployment/", verb), id),
      absl::StrCat(R"({"DeploymentID":)", cmd::JsonString(id), members, "}"));
  return answer ? client.Get(PathOf("deployment", id)) : std::nullopt;
}

int GoOn(JobClient& client, const cmd::Json& deployment, bool detach) {
  return detach ? client.Say(DescribeDeploymentStatus(deployment))
                : FollowDeployment(client, deployment["ID"].Text());
}

int PromoteCanaries(JobClient& client, const cmd::Json& deployment,
                    const DeploymentOptions& options) {
  const auto after =
      Change(client, deployment, "promote",
             options.groups.empty()
                 ? R"(,"All":true)"
                 : R"(,"Groups":)" + cmd::JsonStrings(options.groups));
  if (!after) return 1;
  client.Say(cmd::Line("Promoted the canaries of job \"",
                       deployment["JobID"].Text(), "\""));
  return GoOn(client, *after, options.detach);
}

int Promote(JobClient& client, const DeploymentOptions& options) {
  const auto one = client.FindDeployment(options.id);
  return one ? PromoteCanaries(client, *one, options) : 1;
}

int PromoteJob(JobClient& client, const DeploymentOptions& options) {
  if (!client.FindJob(options.id, /*by_prefix=*/false)) return 1;
  const auto latest = client.Get(PathOf("job", options.id, "/deployment"));
  if (!latest) return 1;
  if (IsActive(*latest)) return PromoteCanaries(client, *latest, options);
  return client.Fail(
      ErrorCode::kConflict,
      absl::StrCat("job \"", options.id,
                   "\" has no active deployment; `jaco job status ", options.id,
                   "` shows its last one"));
}

std::optional<cmd::Json> FindAndChange(JobClient& client,
                                       const std::string& prefix,
                                       absl::string_view verb,
                                       const std::string& members) {
  const auto one = client.FindDeployment(prefix);
  return one ? Change(client, *one, verb, members) : std::nullopt;
}

int Pause(JobClient& client, const DeploymentOptions& options) {
  const auto after =
      FindAndChange(client, options.id, "pause", R"(,"Pause":true)");
  return after ? client.Say(DescribeDeploymentStatus(*after)) : 1;
}

int Resume(JobClient& client, const DeploymentOptions& options) {
  const auto after =
      FindAndChange(client, options.id, "pause", R"(,"Pause":false)");
  return after ? GoOn(client, *after, options.detach) : 1;
}

int Fail(JobClient& client, const DeploymentOptions& options) {
  const auto after = FindAndChange(client, options.id, "fail", "");
  if (!after || client.Say(DescribeDeploymentStatus(*after)) != 0) return 1;
  return options.detach ? 0 : FollowRevert(client, *after);
}

int Unblock(JobClient& client, const DeploymentOptions& options) {
  const auto after = FindAndChange(client, options.id, "unblock", "");
  return after ? client.Say(DescribeDeploymentStatus(*after)) : 1;
}

// Resolves allocation ID prefixes and returns the full IDs as a JSON array.
std::optional<std::string> IdsOf(JobClient& client,
                                 const std::vector<std::string>& prefixes) {
  std::vector<std::string> ids;
  for (const std::string& prefix : prefixes) {
    const auto one = client.FindAllocation(prefix);
    if (!one) return std::nullopt;
    ids.push_back((*one)["ID"].Text());
  }
  return cmd::JsonStrings(ids);
}

int SetHealth(JobClient& client, const DeploymentOptions& options) {
  if (options.healthy.empty() && options.unhealthy.empty()) {
    return client.Fail(
        ErrorCode::kValidationFailed,
        absl::StrCat("name allocations with --healthy or --unhealthy; `jaco "
                     "deployment status ",
                     options.id, "` lists them"));
  }
  const auto good = IdsOf(client, options.healthy);
  const auto bad = good ? IdsOf(client, options.unhealthy) : std::nullopt;
  if (!bad) return 1;
  const auto after =
      FindAndChange(client, options.id, "allocation-health",
                    absl::StrCat(R"(,"HealthyAllocationIDs":)", *good,
                                 R"(,"UnhealthyAllocationIDs":)", *bad));
  if (!after) return 1;
  std::string text;
  for (const auto& [name, group] : (*after)["TaskGroups"].Members()) {
    text += ProgressOf(name, group);
  }
  return client.Say(text + DescribeDeploymentStatus(*after));
}

void AddPromoteOptions(cmd::Command& command, DeploymentOptions* options) {
  command
      .Each("--group", &options->groups,
            "Promote only this group (default: all groups)")
      .Flag("--detach", &options->detach, kDeploymentDetachHelp);
}

}  // namespace

void AddDeploymentCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<DeploymentOptions>();
  line.Group("deployment",
             "Monitor and control rolling updates and canary deployments");
  AddNamespaced(line, "deployment list", "List deployments, newest first",
                "deployment list --job web", WithOptions(options, List))
      .Option("--job", &options->job, "List only the deployments of this job")
      .Output();
  AddNamespaced(line, "deployment status",
                "Show a deployment and its allocations",
                "deployment status 3f2a9c1e", WithOptions(options, Show))
      .Required("id", &options->id,
                "Deployment ID or ID prefix, or a job or stack for its latest "
                "deployment")
      .Flag(
          "-f,--follow", &options->follow,
          "Follow the deployment like `jaco job run`, and exit with its result")
      .Output();
  AddPromoteOptions(
      AddNamespaced(line, "deployment promote",
                    "Promote the canaries and update the remaining allocations",
                    "deployment promote 3f2a9c1e",
                    WithOptions(options, Promote))
          .Required("id", &options->id, kDeploymentIdHelp),
      options.get());
  AddPromoteOptions(
      AddNamespaced(line, "job promote",
                    "Promote the canaries of a job and update the "
                    "remaining allocations",
                    "job promote web", WithOptions(options, PromoteJob))
          .Required("job", &options->id, "Exact job ID"),
      options.get());
  AddNamespaced(line, "deployment pause",
                "Pause a deployment so that it replaces no more allocations",
                "deployment pause 3f2a9c1e", WithOptions(options, Pause))
      .Required("id", &options->id, kDeploymentIdHelp);
  AddNamespaced(line, "deployment resume", "Resume a paused deployment",
                "deployment resume 3f2a9c1e", WithOptions(options, Resume))
      .Required("id", &options->id, kDeploymentIdHelp)
      .Flag("--detach", &options->detach, kDeploymentDetachHelp);
  AddNamespaced(
      line, "deployment fail",
      "Mark a deployment as failed; a job with auto_revert rolls back",
      "deployment fail 3f2a9c1e", WithOptions(options, Fail))
      .Required("id", &options->id, kDeploymentIdHelp)
      .Flag("--detach", &options->detach, "Do not follow the revert");
  AddNamespaced(line, "deployment unblock",
                "Mark a blocked deployment of a multiregion job as successful",
                "deployment unblock 3f2a9c1e", WithOptions(options, Unblock))
      .Required("id", &options->id, kDeploymentIdHelp);
  AddNamespaced(line, "deployment health",
                "Set the health of allocations manually, for health_check = "
                "\"manual\"",
                "deployment health 3f2a9c1e --healthy 90fc1dfe",
                WithOptions(options, SetHealth))
      .Required("id", &options->id, kDeploymentIdHelp)
      .List("--healthy", &options->healthy, "Mark these allocations as healthy")
      .List("--unhealthy", &options->unhealthy,
            "Mark these allocations as unhealthy");
}

}  // namespace jaco::jobs::cli
