#include "jaco/jobs/state/replicas.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/hash.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/state/free_capacity.h"

namespace jaco::jobs {
namespace {

bool IsWritableCopy(const Mount& mount) {
  return mount.kind() == Mount::KIND_BIND && !mount.read_only() &&
         !IsHostPath(mount.source());
}

// The servers do not know the VOLUMEs of the earlier image, so any path that
// had no mount may have been one.
bool MayHoldDataFor(const JobTables& tables, const Allocation& previous,
                    const Task& earlier, const Mount& mount) {
  if (mount.kind() != Mount::KIND_VOLUME || mount.read_only()) return false;
  for (const Mount& old : earlier.container().mounts()) {
    if (old.target() == mount.target()) return IsWritableCopy(old);
  }
  const std::string name = absl::StrReplaceAll(
      mount.source(),
      {{"${NOMAD_ALLOC_INDEX}", absl::StrCat(previous.slot())}});
  const bool is_own =
      name != mount.source() || tables.GroupOf(previous).count() == 1;
  return is_own && !tables.GroupOf(previous).durable() &&
         tables.VolumesNamed(NamespaceOf(previous.job_id()), name).empty();
}

}  // namespace

bool HasDurableGroup(const Job& job) {
  return std::ranges::any_of(job.groups(), &Group::durable);
}

bool OutlastsItsNode(const JobTables& tables, const Allocation& allocation) {
  const Group& group = tables.GroupOf(allocation);
  return group.durable() && group.stop_on_client_after_ns() == 0 &&
         IsLive(allocation) && !allocation.held() && !allocation.canary();
}

std::string ReplicaHostname(const JobTables& tables, const Allocation* previous,
                            const Allocation& next) {
  // A canary runs beside the allocation that has the slot's name.
  if (IsServiceCanary(next)) return DefaultHostnameOf(next.id());
  if (previous != nullptr) {
    return previous->hostname().empty() ? DefaultHostnameOf(previous->id())
                                        : previous->hostname();
  }
  const std::string node =
      next.host_seat() == 0 ? ""
                            : tables.FindHost(next.host_id())->facts().name();
  const Hash128 bits =
      Murmur3(absl::StrCat(next.job_id(), "\n", next.group(), "\n", node),
              {next.slot(), 0});
  return DefaultHostnameOf(UuidOf(bits.high, bits.low));
}

std::string InheritedPath(const JobTables& tables, const Allocation& previous,
                          const Group& group) {
  if (!group.durable()) return "";
  for (const TaskState& state : previous.tasks()) {
    const Task* earlier = FindTask(tables.GroupOf(previous), state.name());
    const Task* task = FindTask(group, state.name());
    if (state.start_unix_ms() == 0 || earlier == nullptr || task == nullptr ||
        !IsContainer(*earlier)) {
      continue;
    }
    for (const Mount& mount : task->container().mounts()) {
      if (MayHoldDataFor(tables, previous, *earlier, mount))
        return mount.target();
    }
  }
  return "";
}

bool OutlastsItsCanary(const JobTables& tables, const Allocation& replica,
                       const Job& job) {
  const Group& group = *FindGroup(job, replica.group());
  const auto has_own_files = [](const Task& task) {
    return !task.container().read_only_root();
  };
  const Host* host = tables.FindHost(replica.host_id());
  return group.durable() && group.update().auto_promote() && host != nullptr &&
         IsSchedulable(*host) && MayKeep(job, group, *host) &&
         std::ranges::any_of(group.tasks(), has_own_files) &&
         HasSameContainers(tables.VersionOf(replica).job(), job, group.name());
}

std::vector<const Allocation*> StandInsOf(const JobTables& tables,
                                          const std::string& job_id,
                                          const std::string& group) {
  std::vector<const Allocation*> found;
  const auto& slots = tables.IndexOfGroup(job_id, group).slots;
  for (auto it = slots.lower_bound({kCanaryKeyBase, 0}); it != slots.end();
       ++it) {
    const Allocation* one = it->second.allocation;
    if (one->host_seat() != 0) break;
    if (one->stands_in() && IsLive(*one)) found.push_back(one);
  }
  return found;
}

std::vector<const Allocation*> EarlierRunsOf(const JobTables& tables,
                                             const Allocation& allocation) {
  std::vector<const Allocation*> runs;
  if (!tables.GroupOf(allocation).durable()) return runs;
  const JobVersion& version = tables.VersionOf(allocation);
  for (const Allocation* one = &allocation; !one->disk_sources().empty();) {
    one = tables.FindAllocation(one->disk_sources(0).allocation_id());
    if (one == nullptr || one->host_id() != allocation.host_id()) break;
    const JobVersion& earlier = tables.VersionOf(*one);
    if (earlier.job_create_index() != version.job_create_index() ||
        !HasSameContainers(earlier.job(), version.job(), allocation.group()))
      break;
    runs.push_back(one);
  }
  return runs;
}

void ListPredecessors(const JobTables& tables, const Allocation& allocation,
                      Assignment& assignment) {
  for (const DiskSource& source : allocation.disk_sources()) {
    const Allocation* row = tables.FindAllocation(source.allocation_id());
    if (row == nullptr || row->host_id() != allocation.host_id()) continue;
    Predecessor& predecessor = *assignment.add_predecessors();
    predecessor.set_allocation_id(row->id());
    predecessor.set_job_create_index(tables.VersionOf(*row).job_create_index());
    predecessor.set_same_tasks(HasSameContainers(
        tables.VersionOf(*row).job(), tables.VersionOf(allocation).job(),
        allocation.group()));
    for (const Task& task : tables.GroupOf(*row).tasks()) {
      Task& part = *predecessor.add_tasks();
      part.set_name(task.name());
      for (const Mount& mount : task.container().mounts()) {
        if (IsWritableCopy(mount))
          *part.mutable_container()->add_mounts() = mount;
      }
    }
  }
}

}  // namespace jaco::jobs
