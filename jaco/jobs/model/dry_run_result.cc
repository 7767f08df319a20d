#include "jaco/jobs/model/dry_run_result.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::jobs {
namespace {

// Clears the settings that matter only to a pull, or only for display.
void ClearPullSettings(Container& container) {
  container.clear_force_pull();
  container.clear_pull_timeout_ns();
  container.clear_registry_user();
  container.clear_registry_password();
  container.clear_auth_soft_fail();
  container.clear_labels();
  container.clear_image_volumes();
  container.clear_image_user();
  container.clear_image_healthcheck();
}

// Returns the serialized settings of a group that cannot change while its tasks
// are running.
std::string FixedAtStart(const Job& job, const std::string& name) {
  const Group& group = *FindGroup(job, name);
  Job fixed;
  *fixed.mutable_meta() = job.meta();
  Group& kept = *fixed.add_groups();
  *kept.mutable_meta() = group.meta();
  *kept.mutable_ports() = group.ports();
  *kept.mutable_tasks() = group.tasks();
  *kept.mutable_network() = group.network();
  // Aliases reach the agent with its view of the mesh. Tasks may be bound to a
  // fixed address.
  for (MeshNetwork& network : *kept.mutable_network()->mutable_meshes()) {
    auto& aliases = *network.mutable_aliases();
    aliases.erase(
        std::stable_partition(aliases.begin(), aliases.end(), IsListenAddress),
        aliases.end());
  }
  *kept.mutable_volumes() = group.volumes();
  // An agent that missed an update in place would not keep the disk.
  kept.set_sticky_disk(HasStickyDisk(group));
  kept.set_durable(group.durable());
  kept.set_disk_mb(group.disk_mb());
  kept.set_stop_on_client_after_ns(group.stop_on_client_after_ns());
  // Changing a check replaces the allocations gradually, so that a wrong check
  // cannot take all of them out of service at once.
  for (const Service& service : group.services()) {
    if (service.checks().empty()) continue;
    Service& checked = *kept.add_services();
    checked.set_task(service.task());
    checked.set_port(service.port());
    checked.set_address_mode(service.address_mode());
    *checked.mutable_checks() = service.checks();
    for (const Check& check : service.checks()) {
      if (check.address_mode() == "auto")
        checked.set_address(service.address());
    }
  }
  for (Task& task : *kept.mutable_tasks()) {
    task.clear_constraints();
    task.clear_affinities();
    task.clear_restart();
    task.clear_shutdown_delay_ns();
    task.clear_leader();
    task.clear_actions();
    task.clear_renders_on_restart();
    ClearPullSettings(*task.mutable_container());
    // With stop_on_client_after, the supervisor receives the kill settings at
    // start, because it may have to stop the task without the agent.
    if (group.stop_on_client_after_ns() > 0) continue;
    task.clear_kill_signal();
    task.clear_kill_timeout_ns();
  }
  return fixed.SerializeAsString();
}

// Returns a job's group without the contents of mounted files. As in
// Docker, editing such a file does not discard the container.
Job ContainerSettingsOf(const Job& whole, const std::string& name) {
  Job job;
  *job.mutable_meta() = whole.meta();
  Group& group = *job.add_groups() = *FindGroup(whole, name);
  for (Task& task : *group.mutable_tasks()) {
    for (Upload& upload : *task.mutable_uploads()) {
      if (upload.kind() == Upload::KIND_FILES) upload.clear_digests();
    }
    for (Template& file : *task.mutable_templates()) {
      if (!file.is_env()) file.clear_text();
    }
  }
  return job;
}

// Returns the serialized settings that restrict which nodes a group may use.
std::string Demands(const Job& job, const std::string& name) {
  const Group& group = *FindGroup(job, name);
  Job demands;
  demands.set_node_pool(job.node_pool());
  *demands.mutable_datacenters() = job.datacenters();
  *demands.mutable_constraints() = job.constraints();
  demands.mutable_constraints()->MergeFrom(group.constraints());
  for (const Task& task : group.tasks()) {
    demands.mutable_constraints()->MergeFrom(task.constraints());
  }
  return demands.SerializeAsString();
}

// Returns the groups on which a new or replaced group depends through any
// chain.
std::set<std::string> DependenciesOfChanges(const Job& before,
                                            const Job& after) {
  std::set<std::string> names;
  if (std::ranges::none_of(after.groups(), &Group::rerun_for_dependents))
    return names;
  std::vector<const Group*> open;
  for (const Group& group : after.groups()) {
    if (!group.dependencies().empty() && group.count() > 0 &&
        (FindGroup(before, group.name()) == nullptr ||
         NeedsReplacing(before, after, group.name())))
      open.push_back(&group);
  }
  while (!open.empty()) {
    const Group& group = *open.back();
    open.pop_back();
    for (const Dependency& one : group.dependencies()) {
      if (names.insert(one.group()).second)
        open.push_back(FindGroup(after, one.group()));
    }
  }
  return names;
}

}  // namespace

bool MayNeedReplacing(const Job& before, const Job& after,
                      const std::string& group) {
  return NeedsReplacing(before, after, group) ||
         Demands(before, group) != Demands(after, group);
}

bool NeedsReplacing(const Job& before, const Job& after,
                    const std::string& group) {
  return FixedAtStart(before, group) != FixedAtStart(after, group);
}

bool HasSameContainers(const Job& before, const Job& after,
                       const std::string& group) {
  return !NeedsReplacing(ContainerSettingsOf(before, group),
                         ContainerSettingsOf(after, group), group);
}

void CarryOverFinishedWork(const JobVersion& before, JobVersion& next) {
  next.clear_unchanged_since();
  const Job& job = next.job();
  const auto may_complete = [&job](const Group& group) {
    return MayComplete(job, group);
  };
  if (before.stop() || next.stop() || IsParent(job) ||
      absl::c_none_of(job.groups(), may_complete)) {
    return;
  }
  const std::set<std::string> needed = DependenciesOfChanges(before.job(), job);
  for (const Group& group : job.groups()) {
    uint64_t since = next.index();
    for (int i = 0; i < before.job().groups_size(); ++i) {
      if (before.job().groups(i).name() != group.name() ||
          !may_complete(group) ||
          (group.rerun_for_dependents() && needed.contains(group.name())) ||
          NeedsReplacing(before.job(), job, group.name())) {
        continue;
      }
      since = i < before.unchanged_since_size() ? before.unchanged_since(i)
                                                : before.index();
    }
    next.add_unchanged_since(since);
  }
}

}  // namespace jaco::jobs
