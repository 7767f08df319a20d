#include "jaco/jobs/health/group_replicas.h"

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

// Returns true if the allocation, the newest in its slot, is one that `version`
// relies on.
bool IsReplica(const JobTables& tables, const JobVersion& version,
               const Group& group, const Allocation& one) {
  if (one.version_index() < version.job_create_index() ||
      (one.host_seat() != 0) != IsOnEveryHost(version.job(), group))
    return false;
  const bool is_current = one.version_index() == version.index();
  if (IsServiceCanary(one))
    return IsLive(one) || (is_current && one.stop() == STOP_REASON_NONE &&
                           one.next_id().empty() && HasFailedOrIsLost(one));
  if (one.slot() >= group.count()) return false;
  if (IsLive(one) || HasDoneWorkOf(one, version)) return true;
  return HasFailedOrIsLost(one) &&
         (one.host_seat() == 0 ||
          (is_current && tables.FindHost(one.host_id()) != nullptr));
}

}  // namespace

bool HasFailedOrIsLost(const Allocation& allocation) {
  return allocation.status() == CLIENT_STATUS_FAILED ||
         allocation.status() == CLIENT_STATUS_LOST;
}

std::vector<const Allocation*> ReplicasOf(const JobTables& tables,
                                          const JobVersion& version,
                                          const Group& group) {
  std::vector<const Allocation*> replicas;
  for (const auto& [key, entry] :
       tables.IndexOfGroup(version.job().id(), group.name()).slots) {
    if (replicas.empty() || PlacementKeyOf(*replicas.back()) != key.first) {
      replicas.push_back(entry.allocation);
    } else if (IsLive(*entry.allocation) ||
               !(IsLive(*replicas.back()) ||
                 HasDoneWorkOf(*replicas.back(), version))) {
      replicas.back() = entry.allocation;
    }
  }
  std::erase_if(replicas, [&](const Allocation* one) {
    return !IsReplica(tables, version, group, *one);
  });
  // A node that is down needs no replica of a system job, unless it was the
  // last node.
  const auto left_with_node = [](const Allocation* one) {
    return one->host_seat() != 0 &&
           (one->status() == CLIENT_STATUS_LOST || one->node_down());
  };
  if (!absl::c_all_of(replicas, left_with_node))
    std::erase_if(replicas, left_with_node);
  return replicas;
}

}  // namespace jaco::jobs
