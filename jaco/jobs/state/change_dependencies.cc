// Makes groups wait for the groups that they depend on.
//
// A wait begins with a job version, unless the group already runs or has
// completed that version's tasks. It ends in the first command after which
// every slot of every dependency meets its condition in that version.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

std::optional<WaitingGroup> WaitOf(const JobTables& tables,
                                   const JobVersion& version,
                                   const Group& group) {
  const GroupIndex& rows =
      tables.IndexOfGroup(version.job().id(), group.name());
  WaitingGroup wait;
  wait.set_name(group.name());
  for (const auto& [index, live] : rows.live) {
    if (index < version.job_create_index()) continue;
    const Job& running = tables.FindVersion(index)->job();
    if (!NeedsReplacing(running, version.job(), group.name())) {
      return std::nullopt;
    }
    if (live.all > live.canaries &&
        FindGroup(running, group.name())->every_node() == group.every_node())
      wait.set_fallback_index(index);
  }
  for (const auto& [key, entry] : rows.slots) {
    if (HasDoneWorkOf(*entry.allocation, version)) return std::nullopt;
  }
  return wait;
}

bool HasStartedMainTasks(const Allocation& allocation, const Group& group) {
  return absl::c_all_of(group.tasks(), [&](const Task& task) {
    return task.lifecycle().hook() != Lifecycle::HOOK_NONE ||
           absl::c_any_of(allocation.tasks(), [&](const TaskState& state) {
             return state.name() == task.name() && state.start_unix_ms() != 0;
           });
  });
}

bool SlotMeets(const Dependency& dependency, const JobVersion& version,
               const Group& group, const std::vector<const Allocation*>& slot) {
  for (const Allocation* one : slot) {
    const bool failed = one->version_index() == version.index() &&
                        (one->status() == CLIENT_STATUS_FAILED ||
                         one->verdict() == VERDICT_UNHEALTHY);
    if (HasDoneWorkOf(*one, version) || (failed && dependency.is_optional())) {
      return true;
    }
  }
  if (slot.empty()) return false;
  const Allocation& newest = *slot.back();
  if (newest.version_index() != version.index()) return false;
  if (dependency.condition() == Dependency::CONDITION_STARTED) {
    return HasStartedMainTasks(newest, group);
  }
  return dependency.condition() == Dependency::CONDITION_HEALTHY &&
         IsLive(newest) && RunsAndPassesChecks(newest, group);
}

bool TakesNewReplica(const JobTables& tables, const Job& job,
                     const Group& group, const Host& host) {
  return IsSchedulable(host) && IsInDatacenters(job, host) &&
         FirstUnmet(job, group, host, /*matches_patterns=*/false).empty() &&
         ChooseDevices(group, host.facts(), {}).unmet == nullptr &&
         BindVolumes(tables, job, group, /*slot=*/0, host).unmet.empty();
}

// Nodes that take no new replica may never meet the condition, so they do not
// prolong the wait.
bool EveryNodeMeets(const JobTables& tables, const JobVersion& version,
                    const Dependency& dependency, const Group& group) {
  const Job& job = version.job();
  bool any = false;
  for (const auto& [id, host] : tables.hosts()) {
    const auto slot = tables.AllocationsIn(
        job.id(), group.name(), HostPlacementKey(host.create_index(), 0));
    if (slot.empty()) continue;
    const Allocation& newest = *slot.back();
    const bool failed = newest.status() == CLIENT_STATUS_FAILED &&
                        newest.version_index() == version.index();
    if (SlotMeets(dependency, version, group, slot)) {
      any = true;
    } else if ((IsLive(newest) || failed) &&
               TakesNewReplica(tables, job, group, host)) {
      return false;
    }
  }
  return any;
}

bool IsDependencyMet(const JobTables& tables, const JobVersion& version,
                     const Dependency& dependency) {
  const Deployment* deployment = tables.FindDeployment(version);
  if (dependency.is_optional() && deployment != nullptr &&
      deployment->status() == DEPLOYMENT_STATUS_FAILED) {
    return true;
  }
  const Job& job = version.job();
  const Group& group = *FindGroup(job, dependency.group());
  if (group.every_node() && group.count() > 0)
    return EveryNodeMeets(tables, version, dependency, group);
  for (uint32_t slot = 0; slot < group.count(); ++slot) {
    if (!SlotMeets(dependency, version, group,
                   tables.AllocationsIn(job.id(), group.name(), slot))) {
      return false;
    }
  }
  return true;
}

void ListAwaited(const JobTables& tables, const JobVersion& version,
                 WaitingGroup& wait) {
  wait.clear_awaited();
  for (const Dependency& one :
       FindGroup(version.job(), wait.name())->dependencies()) {
    if (!IsDependencyMet(tables, version, one)) wait.add_awaited(one.group());
  }
}

}  // namespace

void Change::BeginWaits(const JobVersion& version, JobRecord& job) const {
  job.clear_waiting();
  if (version.stop() || IsParent(version.job())) return;
  for (const Group& group : version.job().groups()) {
    if (group.dependencies().empty() || group.count() == 0) continue;
    std::optional<WaitingGroup> wait = WaitOf(tables_, version, group);
    if (!wait.has_value()) continue;
    ListAwaited(tables_, version, *wait);
    if (!wait->awaited().empty()) *job.add_waiting() = *std::move(wait);
  }
}

bool Change::AreDependenciesMet(const JobVersion& version,
                                const Group& group) const {
  return absl::c_all_of(group.dependencies(), [&](const Dependency& one) {
    return IsDependencyMet(tables_, version, one);
  });
}

void Change::ReviewWaitsLater(const std::string& job_id) {
  if (tables_.index().waiting.contains(job_id)) waits_to_review_.insert(job_id);
}

void Change::ReviewWaits(const std::string& job_id) {
  const JobRecord* known = tables_.FindJob(job_id);
  if (known == nullptr) return;
  const JobVersion& version = *tables_.FindCurrent(job_id);
  JobRecord job = *known;
  job.clear_waiting();
  for (WaitingGroup wait : known->waiting()) {
    ListAwaited(tables_, version, wait);
    if (!wait.awaited().empty()) {
      *job.add_waiting() = std::move(wait);
      continue;
    }
    JACO_RARE("jobs: the dependencies of a group are met");
    StartProgressDeadline(job_id, wait.name());
    Wake(job_id, "dependency");
  }
  if (job.SerializeAsString() == known->SerializeAsString()) return;
  job.set_modify_index(index());
  tables_.Put(std::move(job));
}

}  // namespace jaco::jobs
