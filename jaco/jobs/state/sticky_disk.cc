#include "jaco/jobs/state/sticky_disk.h"

#include <string>

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

constexpr int kDiskSourcesMax = 4;

// An agent takes over the disk before it starts a task. In a durable group,
// each task takes over its own files.
bool OwnsItsDisk(const JobTables& tables, const Allocation& allocation) {
  const Group& group = tables.GroupOf(allocation);
  const auto started = absl::c_count_if(
      allocation.tasks(),
      [](const TaskState& task) { return task.start_unix_ms() != 0; });
  return started >= (group.durable() ? group.tasks_size() : 1);
}

bool NeverReachedAgent(const Allocation& allocation) {
  return allocation.held() || (allocation.status() == CLIENT_STATUS_COMPLETE &&
                               allocation.report_revision() == 0);
}

}  // namespace

void InheritDisk(const JobTables& tables, const Allocation& previous,
                 Allocation& next) {
  const Group& group = tables.GroupOf(next);
  if ((!HasStickyDisk(group) && !group.durable()) || IsServiceCanary(next) ||
      previous.version_index() < tables.VersionOf(next).job_create_index()) {
    return;
  }
  const auto add = [&](const std::string& id, const std::string& host_id) {
    if (host_id != next.host_id() && !group.migrate_disk()) return;
    // The last source is always kept, because it is known to have had the disk.
    if (next.disk_sources_size() == kDiskSourcesMax) {
      next.mutable_disk_sources()->RemoveLast();
    }
    DiskSource& source = *next.add_disk_sources();
    source.set_allocation_id(id);
    source.set_host_id(host_id);
  };
  if (!NeverReachedAgent(previous)) add(previous.id(), previous.host_id());
  if (OwnsItsDisk(tables, previous)) return;
  for (const DiskSource& source : previous.disk_sources()) {
    add(source.allocation_id(), source.host_id());
  }
}

bool LeadsToData(const JobTables& tables, const JobVersion& current,
                 const Allocation& allocation) {
  const Group* group = FindGroup(current.job(), allocation.group());
  if (group == nullptr || IsServiceCanary(allocation) ||
      (!KeepsData(*group) && !group->durable()) ||
      allocation.version_index() < current.job_create_index()) {
    return false;
  }
  const Allocation& newest =
      *tables
           .AllocationsIn(allocation.job_id(), allocation.group(),
                          PlacementKeyOf(allocation))
           .back();
  if (&newest == &allocation) return true;
  return !OwnsItsDisk(tables, newest) &&
         absl::c_any_of(newest.disk_sources(), [&](const DiskSource& source) {
           return source.allocation_id() == allocation.id();
         });
}

}  // namespace jaco::jobs
