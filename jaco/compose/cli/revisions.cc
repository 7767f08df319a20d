#include "jaco/compose/cli/revisions.h"

#include <algorithm>
#include <cstddef>
#include <set>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::cmd {
namespace {

// A key of a group's meta, where a change replaces the allocations.
constexpr char kRecreatedMark[] = "jaco.recreated";
// A label of the first container, where a change is applied in place.
constexpr char kRetriedMark[] = "jaco.retried";

std::string NextMark(const Json& deployed) {
  return absl::StrCat(RevisionOf(deployed["Version"]) + 1);
}

bool NeedsRetry(JobClient& client, const Json& job) {
  if (job.IsNull() || job["Stop"].IsTrue()) return false;
  const std::string id = job["ID"].Text();
  JobStatusView view;
  view.job = job;
  view.deployment = client.GetIfAllowed(PathOf("job", id, "/deployment"));
  view.allocations = client.GetIfAllowed(PathOf("job", id, "/allocations"));
  return HasFailedDeployment(view) ||
         std::ranges::any_of(FailingOf(job, view.allocations), HasEnded);
}

// Serializes `value` for comparisons, without marks and empty members.
std::string WithoutMarks(const Json& value) {
  std::string text;
  const auto add = [&text](const std::string& name, const Json& part) {
    const std::string inner = WithoutMarks(part);
    if (inner.empty() || name == kRecreatedMark || name == kRetriedMark) return;
    absl::StrAppend(&text, JsonString(name), "(", inner, ")");
  };
  const auto members = value.Members();
  const std::vector<Json> items = value.Items();
  for (const auto& [name, member] : members) add(name, member);
  for (size_t i = 0; i < items.size(); ++i) add(absl::StrCat(i), items[i]);
  if (value.IsNull() || value.IsList() || !members.empty()) return text;
  return value.Serialize() == "{}" ? "" : value.Serialize();
}

}  // namespace

absl::Status MarkRecreated(const Json& deployed,
                           const std::vector<std::string>& services,
                           jobs::Job& job) {
  std::set<std::string> left(services.begin(), services.end());
  for (jobs::Group& group : *job.mutable_groups()) {
    const Json before = GroupOf(deployed, group.name());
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

void MarkRetried(JobClient& client, const Json& deployed, jobs::Job& job) {
  jobs::Group& first = *job.mutable_groups(0);
  std::string mark;
  for (const Json& task : GroupOf(deployed, first.name())["Tasks"].Items()) {
    for (const Json& labels : task["Config"]["labels"].Items())
      mark += labels[kRetriedMark].Text();
  }
  if (NeedsRetry(client, deployed)) {
    mark = NextMark(deployed);
    client.session().Tell(Line("Note: what has failed in revision ",
                               RevisionOf(deployed["Version"]),
                               " will be tried again"));
  }
  if (mark.empty()) return;
  jobs::SetValue(kRetriedMark, mark,
                 first.mutable_tasks(0)->mutable_container()->mutable_labels());
}

std::vector<std::string> DescribeRemovals(const Json& deployed,
                                          const Json& wanted) {
  std::vector<std::string> warnings;
  std::set<std::string> services;
  for (const Json& task : ServiceTasksOf(wanted))
    services.insert(task["Name"].Text());
  for (const Json& task : ServiceTasksOf(deployed)) {
    if (services.contains(task["Name"].Text())) continue;
    warnings.push_back(absl::StrCat(
        "service \"", task["Name"].Text(),
        "\" will be removed, because these files and profiles do not have it"));
  }
  const std::set<std::string> volumes = NamedVolumesOf(wanted);
  for (const std::string& name : NamedVolumesOf(deployed)) {
    if (volumes.contains(name)) continue;
    warnings.push_back(absl::StrCat(
        "volume \"", name,
        "\" will no longer be mounted; its data remains on its node"));
  }
  return warnings;
}

std::optional<Json> RollbackTarget(const std::vector<Json>& versions) {
  std::optional<Json> newest;
  for (const Json& one : versions) {
    // Stopping a job also creates a version, but it is not a rollback target.
    if (one["Stop"].IsTrue() || !IsComposed(one)) continue;
    if (!versions[0]["Stop"].IsTrue() &&
        WithoutMarks(one["TaskGroups"]) ==
            WithoutMarks(versions[0]["TaskGroups"]))
      continue;
    if (one["Stable"].IsTrue()) return one;
    if (!newest) newest = one;
  }
  return newest;
}

}  // namespace jaco::cmd
