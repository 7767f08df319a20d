// Finds the data on a node that a group takes over from another group of its
// job, for example because it was renamed.

#ifndef JACO_JOBS_SCHEDULER_PREVIOUS_OWNER_H_
#define JACO_JOBS_SCHEDULER_PREVIOUS_OWNER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns true if the allocation has started a task.
bool HasRun(const Allocation& allocation);

struct PreviousOwner {
  const Allocation* allocation = nullptr;  // Its node still exists.
  std::string path;                        // On that node.
};

// Returns the newest allocation in the same slot of another group that has
// written a path or a static volume which `job` gives to `group` instead.
// Ignores what `group` has shared with it, or has written since. One that has
// run counts as newer than any that has not.
std::optional<PreviousOwner> FindPreviousOwner(const JobTables& tables,
                                               const Job& job,
                                               const Group& group,
                                               uint32_t slot);

// Returns the groups of `job` that take over a path or a static volume which
// the allocation's group writes. Groups that are scaled down count only if no
// other does.
std::vector<const Group*> NewOwners(const JobTables& tables, const Job& job,
                                    const Allocation& allocation);

// Returns true if the allocation has written data that its job now gives to a
// group which has not started with it. A revert needs it to find that data, so
// the leader does not propose it for deletion.
bool AwaitsNewOwner(const JobTables& tables, const Allocation& allocation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PREVIOUS_OWNER_H_
