// Chooses the allocations by which the health of a group is judged.

#ifndef JACO_JOBS_HEALTH_GROUP_REPLICAS_H_
#define JACO_JOBS_HEALTH_GROUP_REPLICAS_H_

#include <vector>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

bool HasFailedOrIsLost(const Allocation& allocation);

// Returns the current allocation of each slot that `version` relies on, and the
// canaries.
std::vector<const Allocation*> ReplicasOf(const JobTables& tables,
                                          const JobVersion& version,
                                          const Group& group);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_GROUP_REPLICAS_H_
