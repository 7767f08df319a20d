#include "jaco/jobs/service/host_work.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string>

#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/state/mesh/view.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/sticky_disk.h"

namespace jaco::jobs {
namespace {

// The size at which the server stops adding assignments to one response.
constexpr size_t kAssignmentBytesMax = 256 << 10;

uint64_t MarkOf(const Allocation& allocation) {
  return Murmur3(allocation.id(), {allocation.order_index(), 0}).low;
}

bool Knows(const Poll& poll, const Allocation& allocation) {
  return std::binary_search(poll.marks().begin(), poll.marks().end(),
                            MarkOf(allocation));
}

// Changing the group instead of sending a flag works with agents of any
// version.
void ClearShutdownDelays(Group& group) {
  group.clear_shutdown_delay_ns();
  for (Task& task : *group.mutable_tasks()) task.clear_shutdown_delay_ns();
}

void ListSharedPaths(const Job& job, const Group& group,
                     Assignment& assignment) {
  const std::set<std::string> own = WrittenDataPaths(group);
  if (own.empty()) return;
  for (const Group& other : job.groups()) {
    if (other.name() == group.name() || other.count() == 0) continue;
    for (const std::string& path : WrittenDataPaths(other)) {
      if (!HasOverlap(own, path)) continue;
      Assignment::SharedPath& shared = *assignment.add_shared_paths();
      shared.set_group(other.name());
      shared.set_path(path);
    }
  }
}

void Assign(const JobTables& tables, const Allocation& allocation,
            Assignment* assignment) {
  const Job& job = tables.VersionOf(allocation).job();
  const Group& group = tables.GroupOf(allocation);
  assignment->set_id(allocation.id());
  assignment->set_mark(MarkOf(allocation));
  Job& part = *assignment->mutable_job();
  part.set_id(job.id());
  part.set_name(job.name());
  part.set_type(job.type());
  part.set_parent_id(job.parent_id());
  part.set_region(job.region());
  part.set_is_in_region(job.is_in_region());
  part.set_node_pool(job.node_pool());
  part.set_payload(job.payload());
  *part.mutable_meta() = job.meta();
  *part.add_groups() = group;
  if (allocation.no_shutdown_delay())
    ClearShutdownDelays(*part.mutable_groups(0));
  assignment->set_slot(allocation.slot());
  *assignment->mutable_ports() = allocation.ports();
  *assignment->mutable_volumes() = allocation.volumes();
  // Agents know a volume by its directory.
  for (VolumeBinding& binding : *assignment->mutable_volumes()) {
    if (const Volume* row = tables.FindVolume(binding.id()))
      binding.set_id(DirectoryOf(*row));
  }
  ListSharedPaths(job, group, *assignment);
  *assignment->mutable_cores() = allocation.cores();
  *assignment->mutable_devices() = allocation.devices();
  if (HasStickyDisk(group))
    *assignment->mutable_disk_sources() = allocation.disk_sources();
  if (group.durable()) ListPredecessors(tables, allocation, *assignment);
  assignment->set_hostname(allocation.hostname());
  assignment->set_mesh_address(allocation.mesh_address());
  assignment->set_stop(allocation.stop() != STOP_REASON_NONE);
  const bool on_trial = !allocation.deployment_id().empty() &&
                        allocation.verdict() == VERDICT_NONE;
  const bool moved = allocation.cause() == CAUSE_MIGRATION ||
                     allocation.cause() == CAUSE_REBALANCE;
  const Rolling& rolling =
      moved && !on_trial ? group.migrate() : group.update();
  assignment->set_min_healthy_time_ns(rolling.min_healthy_time_ns());
  assignment->set_ignores_checks(rolling.health_check() ==
                                 HEALTH_CHECK_TASK_STATES);
  assignment->set_version_index(allocation.version_index());
  const bool rebalanced = allocation.cause() == CAUSE_REBALANCE &&
                          allocation.deployment_id().empty();
  const int64_t deadline_ns = group.update().healthy_deadline_ns();
  if (on_trial) {
    assignment->set_healthy_deadline_ns(deadline_ns);
  } else if (rebalanced && deadline_ns != 0) {
    assignment->set_healthy_deadline_ns(deadline_ns +
                                        rolling.min_healthy_time_ns());
  }
  assignment->set_has_run(std::any_of(
      allocation.tasks().begin(), allocation.tasks().end(),
      [](const TaskState& task) { return task.start_unix_ms() != 0; }));
}

// Returns the unknown allocations that may have taken over the containers of a
// known one. Those exist after a restore of the servers.
std::set<std::string> ForgottenSuccessors(const JobTables& tables,
                                          const HostIndex& host,
                                          const Poll& poll) {
  std::multimap<std::string, const Poll::Replica*> unknown;
  for (const Poll::Replica& one : poll.replicas()) {
    if (host.Find(one.allocation_id()) == nullptr)
      unknown.emplace(one.hostname(), &one);
  }
  std::set<std::string> ids;
  if (unknown.empty()) return ids;
  for (const auto& [serial, known] : host.all) {
    for (auto [it, end] = unknown.equal_range(known->hostname()); it != end;
         ++it) {
      const JobVersion* current = tables.FindCurrent(known->job_id());
      if (current != nullptr &&
          it->second->version_index() >= current->job_create_index() &&
          LeadsToData(tables, *current, *known))
        ids.insert(it->second->allocation_id());
    }
  }
  return ids;
}

}  // namespace

// Checks the newest allocations first, because they change most often.
bool HasCurrentAssignments(const HostIndex& host, const Poll& poll) {
  int known = 0;
  for (const auto& [id, allocation] : std::views::reverse(host.unfinished)) {
    if (allocation->held()) continue;
    if (!Knows(poll, *allocation)) return false;
    ++known;
  }
  return known == poll.marks_size();
}

void FillWork(const JobTables& tables, const HostIndex& host, const Poll& poll,
              Work* work) {
  const std::set<std::string> needed = ForgottenSuccessors(tables, host, poll);
  for (const std::string& id : poll.ended()) {
    if (tables.FindAllocation(id) == nullptr && !needed.contains(id))
      work->add_purged(id);
  }
  if (MeshViewMark(tables, *host.host) != poll.view_mark()) {
    *work->mutable_view() = MeshViewOf(tables, *host.host);
  }
  work->set_unchanged(HasCurrentAssignments(host, poll));
  if (work->unchanged()) return;
  // The allocations are scattered in memory, so load them in parallel.
  for (const auto& [serial, allocation] : host.unfinished) {
    __builtin_prefetch(allocation->id().data());
  }
  work->mutable_listed()->Reserve(static_cast<int>(host.unfinished.size()));
  size_t bytes = 0;
  for (const auto& [serial, allocation] : host.unfinished) {
    if (allocation->held()) continue;
    Listed& listed = *work->add_listed();
    listed.set_id(allocation->id());
    listed.set_report_revision(allocation->report_revision());
    if (bytes >= kAssignmentBytesMax || Knows(poll, *allocation)) continue;
    Assignment* assignment = work->add_assignments();
    Assign(tables, *allocation, assignment);
    *assignment->mutable_dynamic_meta() = host.host->dynamic_meta();
    bytes += assignment->ByteSizeLong();
  }
}

}  // namespace jaco::jobs
