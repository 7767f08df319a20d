#include "jaco/compose/cli/revisions.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose::cli {
namespace {

// A label of the first container, where a change is applied in place.
constexpr char kRetriedMark[] = "jaco.retried";

std::string NextMark(const cmd::Json& deployed) {
  return absl::StrCat(RevisionOf(deployed["Version"]) + 1);
}

bool NeedsRetry(jobs::cli::JobClient& client, const cmd::Json& job) {
  if (job.IsNull() || job["Stop"].IsTrue()) return false;
  const std::string id = job["ID"].Text();
  jobs::cli::JobStatusView view;
  view.job = job;
  view.deployment =
      client.GetIfAllowed(jobs::cli::PathOf("job", id, "/deployment"));
  view.allocations =
      client.GetIfAllowed(jobs::cli::PathOf("job", id, "/allocations"));
  return jobs::cli::HasFailedDeployment(view) ||
         std::ranges::any_of(jobs::cli::FailingOf(job, view.allocations),
                             jobs::cli::HasEnded);
}

// Returns an empty job if this client cannot read it.
jobs::Job JobOfRevision(const cmd::Json& revision) {
  boost::json::error_code ignored;
  const auto read =
      jobs::JobFromJson(boost::json::parse(revision.Serialize(), ignored));
  return read.ok() ? read->job : jobs::Job();
}

// Returns true if the group's canaries can write files that are then dropped.
bool HasWritableCanaries(const jobs::Group& group) {
  return group.durable() && group.update().auto_promote() &&
         !std::ranges::all_of(group.tasks(), [](const jobs::Task& task) {
           return task.container().read_only_root();
         });
}

// Returns the names of the groups that have live replicas, by job version.
std::map<int64_t, GroupNames> RunningGroupsOf(const cmd::Json& allocations) {
  std::map<int64_t, GroupNames> groups;
  for (const cmd::Json& one : allocations.Items()) {
    if (jobs::cli::IsWanted(one) && !jobs::cli::HasEnded(one) &&
        !jobs::cli::IsCanary(one))
      groups[one["JobVersion"].Number()].insert(one["TaskGroup"].Text());
  }
  return groups;
}

// Returns `deployed` if the servers no longer list that version.
cmd::Json FindRevision(jobs::cli::JobClient& client, const cmd::Json& deployed,
                       int64_t version) {
  if (version == deployed["Version"].Number()) return deployed;
  const cmd::Json history = client.GetIfAllowed(
      jobs::cli::PathOf("job", deployed["ID"].Text(), "/versions"));
  for (const cmd::Json& one : history["Versions"].Items()) {
    if (one["Version"].Number() == version) return one;
  }
  return deployed;
}

// Serializes what a rollback would change.
std::string DefinitionOf(const cmd::Json& job) {
  if (jobs::cli::IsComposed(job)) return WithoutMarks(job["TaskGroups"]);
  std::string text;
  for (const auto& [name, value] : job.Members()) {
    if (jobs::file::IsListed(
            name,
            "Version, VersionTag, Stable, Stop, Status, StatusDescription, "
            "SubmitTime, CreateIndex, ModifyIndex, JobModifyIndex"))
      continue;
    absl::StrAppend(&text, name, "(", WithoutMarks(value), ")");
  }
  return text;
}

}  // namespace

std::string WithoutMarks(const cmd::Json& value) {
  std::string text;
  const auto add = [&text](const std::string& name, const cmd::Json& part) {
    const std::string inner = WithoutMarks(part);
    if (inner.empty() || name == kRecreatedMark || name == kRetriedMark) return;
    absl::StrAppend(&text, cmd::JsonString(name), "(", inner, ")");
  };
  const auto members = value.Members();
  const std::vector<cmd::Json> items = value.Items();
  for (const auto& [name, member] : members) add(name, member);
  for (size_t i = 0; i < items.size(); ++i) add(absl::StrCat(i), items[i]);
  if (value.IsNull() || value.IsList() || !members.empty()) return text;
  return value.Serialize() == "{}" ? "" : value.Serialize();
}

absl::Status MarkRecreated(const cmd::Json& deployed,
                           const std::vector<std::string>& services,
                           jobs::Job& job) {
  std::set<std::string> left(services.begin(), services.end());
  for (jobs::Group& group : *job.mutable_groups()) {
    const cmd::Json before = jobs::cli::GroupOf(deployed, group.name());
    std::string mark = before["Meta"][kRecreatedMark].Text();
    for (const jobs::Task& task : group.tasks()) {
      if (left.erase(task.name()) > 0 && !before.IsNull())
        mark = NextMark(deployed);
    }
    if (!mark.empty())
      jobs::SetValue(kRecreatedMark, mark, group.mutable_meta());
  }
  if (left.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("--recreate: the project has no service \"",
                                *left.begin(), "\" in its active profiles"));
}

void MarkRetried(jobs::cli::JobClient& client, const cmd::Json& deployed,
                 jobs::Job& job) {
  jobs::Group& first = *job.mutable_groups(0);
  std::string mark;
  for (const cmd::Json& task :
       jobs::cli::GroupOf(deployed, first.name())["Tasks"].Items()) {
    for (const cmd::Json& labels : task["Config"]["labels"].Items())
      mark += labels[kRetriedMark].Text();
  }
  if (NeedsRetry(client, deployed)) {
    mark = NextMark(deployed);
    client.session().Tell(cmd::Line("Note: what has failed in revision ",
                                    RevisionOf(deployed["Version"]),
                                    " will be tried again"));
  }
  if (mark.empty()) return;
  jobs::SetValue(kRetriedMark, mark,
                 first.mutable_tasks(0)->mutable_container()->mutable_labels());
}

std::vector<std::string> DescribeRemovals(const cmd::Json& deployed,
                                          const cmd::Json& wanted) {
  std::vector<std::string> warnings;
  std::set<std::string> services;
  for (const cmd::Json& task : ServiceTasksOf(wanted))
    services.insert(task["Name"].Text());
  for (const cmd::Json& task : ServiceTasksOf(deployed)) {
    if (services.contains(task["Name"].Text())) continue;
    warnings.push_back(absl::StrCat(
        "service \"", task["Name"].Text(),
        "\" will be removed, because these files and profiles do not have it"));
  }
  const std::set<std::string> volumes = NamedVolumesOf(wanted);
  for (const std::string& name : NamedVolumesOf(deployed)) {
    // DeployBinds adds a suffix for replicas that cannot share a volume.
    if (volumes.contains(name) ||
        std::ranges::any_of(
            BindVolumesOf(wanted),
            [&](const std::string& bind) { return name.starts_with(bind); }))
      continue;
    warnings.push_back(absl::StrCat(
        "volume \"", name,
        "\" will no longer be mounted; its data remains on its node"));
  }
  return warnings;
}

std::vector<std::string> DescribeStandIns(jobs::cli::JobClient& client,
                                          const cmd::Json& deployed,
                                          const cmd::Json& wanted) {
  if (deployed.IsNull() || deployed["Stop"].IsTrue()) return {};
  const jobs::Job after = JobOfRevision(wanted);
  if (std::ranges::none_of(after.groups(), HasWritableCanaries)) return {};
  const cmd::Json allocations = client.GetIfAllowed(
      jobs::cli::PathOf("job", deployed["ID"].Text(), "/allocations"));
  GroupNames restarted;
  // After a failed canary, the replicas still run an earlier revision.
  for (const auto& [version, running] : RunningGroupsOf(allocations)) {
    const jobs::Job before =
        JobOfRevision(FindRevision(client, deployed, version));
    for (const jobs::Group& group : after.groups()) {
      const std::string& name = group.name();
      if (running.contains(name) && HasWritableCanaries(group) &&
          jobs::FindGroup(before, name) != nullptr &&
          jobs::NeedsReplacing(before, after, name) &&
          jobs::HasSameContainers(before, after, name))
        restarted.insert(name);
    }
  }
  std::vector<std::string> warnings;
  warnings.reserve(restarted.size());
  for (const std::string& name : restarted) {
    warnings.push_back(absl::StrCat(
        "while service \"", name,
        "\" restarts for its changed files, a temporary container serves; if "
        "the service keeps data outside volumes, give it a volume or set "
        "deploy.update_config.order: stop-first"));
  }
  return warnings;
}

std::optional<cmd::Json> RollbackTarget(
    const std::vector<cmd::Json>& versions) {
  std::optional<cmd::Json> newest;
  for (const cmd::Json& one : versions) {
    // Stopping a job also creates a version, but it is not a rollback target.
    if (one["Stop"].IsTrue() || StopsMoreServices(versions[0], one) ||
        jobs::cli::IsComposed(one) != jobs::cli::IsComposed(versions[0]))
      continue;
    if (!versions[0]["Stop"].IsTrue() &&
        DefinitionOf(one) == DefinitionOf(versions[0]))
      continue;
    if (one["Stable"].IsTrue()) return one;
    if (!newest) newest = one;
  }
  return newest;
}

}  // namespace jaco::compose::cli
