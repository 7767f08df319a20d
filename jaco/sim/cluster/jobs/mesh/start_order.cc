#include "jaco/sim/cluster/jobs/mesh/start_order.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/containers/volume_model.h"
#include "jaco/sim/cluster/jobs/group_goal.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/mesh/view_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

jobs::Job WithoutInPlaceMeshSettings(jobs::Job job) {
  for (jobs::Group& group : *job.mutable_groups()) {
    group.clear_dependencies();
    group.clear_may_complete();
    group.clear_every_node();
    group.clear_routes();
    group.clear_ingress_ports();
    group.set_sticky_disk(group.sticky_disk() || group.migrate_disk());
    group.clear_migrate_disk();
    for (jobs::Task& task : *group.mutable_tasks())
      task.mutable_container()->clear_labels();
    for (auto& network : *group.mutable_network()->mutable_meshes()) {
      auto& aliases = *network.mutable_aliases();
      aliases.erase(absl::c_stable_partition(aliases, IsFixedAlias),
                    aliases.end());
    }
  }
  return job;
}

bool HasSameTasks(const jobs::JobVersion& before, const jobs::JobVersion& after,
                  const std::string& group) {
  return before.job_create_index() == after.job_create_index() &&
         jobs::FindGroup(before.job(), group) != nullptr &&
         !IsDestructiveChange(WithoutInPlaceMeshSettings(before.job()),
                              WithoutInPlaceMeshSettings(after.job()), group);
}

// Returns true if an earlier version has already started the group's tasks.
bool HasStartedBefore(const jobs::JobTables& tables,
                      const jobs::JobVersion& version,
                      const std::string& group) {
  return absl::c_any_of(
      tables.AllocationsOf(version.job().id()),
      [&](const jobs::Allocation* one) {
        return one->group() == group &&
               (SucceededFor(*one, version) ||
                (ShouldRun(*one) &&
                 HasSameTasks(tables.VersionOf(*one), version, group)));
      });
}

bool SatisfiesDependency(const jobs::Allocation& one, bool is_newest,
                         const jobs::JobVersion& version,
                         const jobs::Dependency& dependency) {
  if (SucceededFor(one, version)) return true;
  if (one.version_index() != version.index()) return false;
  if (dependency.is_optional() && (one.status() == jobs::CLIENT_STATUS_FAILED ||
                                   one.verdict() == jobs::VERDICT_UNHEALTHY)) {
    return true;
  }
  if (!is_newest) return false;
  // The groups of a stack have one task.
  if (dependency.condition() == jobs::Dependency::CONDITION_STARTED) {
    return !one.tasks().empty() && one.tasks(0).start_unix_ms() != 0;
  }
  return dependency.condition() == jobs::Dependency::CONDITION_HEALTHY &&
         IsLiveAndPassing(one, *jobs::FindGroup(version.job(), one.group()));
}

// One node must satisfy the dependency. So must every other node that could
// take the group, and whose replica should run or has failed in this version.
bool IsSatisfiedOnEveryNode(const jobs::JobTables& tables,
                            const jobs::JobVersion& version,
                            const jobs::Dependency& dependency) {
  const jobs::Job& job = version.job();
  const jobs::Group& group = *jobs::FindGroup(job, dependency.group());
  bool any = false;
  for (const auto& [id, host] : tables.hosts()) {
    const auto all = tables.AllocationsIn(
        job.id(), group.name(), jobs::HostPlacementKey(host.create_index(), 0));
    if (all.empty()) continue;
    const jobs::Allocation& newest = *all.back();
    const bool satisfied = absl::c_any_of(all, [&](const auto* one) {
      return SatisfiesDependency(*one, one == &newest, version, dependency);
    });
    any |= satisfied;
    const bool has_failed = newest.version_index() == version.index() &&
                            newest.status() == jobs::CLIENT_STATUS_FAILED;
    if (!satisfied && (ShouldRun(newest) || has_failed) &&
        jobs::IsSchedulable(host) && MeetsForPlacement(job, group, host) &&
        OffersVolumes(tables, {job, group, 0, host}))
      return false;
  }
  return any;
}

bool IsDependencySatisfied(const jobs::JobTables& tables,
                           const jobs::JobVersion& version,
                           const jobs::Dependency& dependency) {
  const jobs::Deployment* deployment = tables.FindDeployment(version);
  if (dependency.is_optional() && deployment != nullptr &&
      deployment->status() == jobs::DEPLOYMENT_STATUS_FAILED) {
    return true;
  }
  const jobs::Job& job = version.job();
  const jobs::Group& group = *jobs::FindGroup(job, dependency.group());
  if (group.every_node() && group.count() > 0)
    return IsSatisfiedOnEveryNode(tables, version, dependency);
  for (uint32_t slot = 0; slot < group.count(); ++slot) {
    const auto all = tables.AllocationsIn(job.id(), group.name(), slot);
    const auto satisfies = [&](const jobs::Allocation* one) {
      return SatisfiesDependency(*one, one == all.back(), version, dependency);
    };
    if (absl::c_none_of(all, satisfies)) return false;
  }
  return true;
}

// Returns the index of the oldest version whose successes should count.
uint64_t PredictDoneSince(const jobs::JobTables& tables,
                          const jobs::JobVersion& version,
                          const std::string& group) {
  const auto& all = tables.FindJob(version.job().id())->versions();
  if (all.size() < 2) return version.index();
  const jobs::JobVersion& before = *tables.FindVersion(all[all.size() - 2]);
  return !before.stop() && HasSameTasks(before, version, group)
             ? UnchangedSince(before, group)
             : version.index();
}

}  // namespace

const jobs::WaitingGroup* RecordedWait(const jobs::JobTables& tables,
                                       const std::string& job_id,
                                       const std::string& group) {
  const jobs::JobRecord* job = tables.FindJob(job_id);
  if (job == nullptr) return nullptr;
  for (const jobs::WaitingGroup& wait : job->waiting()) {
    if (wait.name() == group) return &wait;
  }
  return nullptr;
}

void StartOrder::OnEntry(const jobs::JobTables& tables) {
  for (const auto& [id, job] : tables.jobs()) {
    const jobs::JobVersion& version = *tables.FindCurrent(id);
    if (version.stop()) continue;
    if (waiting_.try_emplace(version.index()).second) {
      OnNewVersion(tables, version);
    }
    CheckWaits(tables, version);
  }
  for (const auto& [id, one] : tables.allocations()) {
    if (!waiting_[one.version_index()].contains(one.group())) continue;
    findings_.Report("job_dependency",
                     absl::StrCat(jobs::NameOf(one), " (", id,
                                  ") is placed before its dependencies"));
  }
}

void StartOrder::OnRestore(const jobs::JobTables& tables) {
  for (const auto& [id, job] : tables.jobs()) {
    std::set<std::string>& groups = waiting_[tables.FindCurrent(id)->index()];
    groups.clear();
    for (const auto& wait : job.waiting()) groups.insert(wait.name());
  }
}

void StartOrder::OnNewVersion(const jobs::JobTables& tables,
                              const jobs::JobVersion& version) {
  for (const jobs::Group& group : version.job().groups()) {
    const std::string& name = group.name();
    if (!group.dependencies().empty() && group.count() > 0 &&
        !HasStartedBefore(tables, version, name)) {
      waiting_[version.index()].insert(name);
    }
    if (group.may_complete() && UnchangedSince(version, name) !=
                                    PredictDoneSince(tables, version, name)) {
      findings_.Report("job_once",
                       absl::StrCat(version.job().id(), ".", name,
                                    " would repeat old work or skip new work"));
    }
  }
}

void StartOrder::CheckWaits(const jobs::JobTables& tables,
                            const jobs::JobVersion& version) {
  std::set<std::string>& waiting = waiting_[version.index()];
  const auto is_satisfied = [&](const jobs::Dependency& one) {
    return IsDependencySatisfied(tables, version, one);
  };
  const std::string& id = version.job().id();
  for (const jobs::Group& group : version.job().groups()) {
    const bool must_wait = waiting.contains(group.name()) &&
                           !absl::c_all_of(group.dependencies(), is_satisfied);
    if (!must_wait) waiting.erase(group.name());
    if (must_wait == (RecordedWait(tables, id, group.name()) != nullptr)) {
      continue;
    }
    findings_.Report(
        "job_dependency",
        absl::StrCat(id, ".", group.name(),
                     must_wait ? " does not wait for its dependencies"
                               : " waits although it could start"));
  }
}

}  // namespace jaco::sim
