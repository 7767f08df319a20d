// The services of the allocations that are wanted. They follow from those rows,
// so nothing has to be registered, and nothing can be left behind.

#ifndef JACO_JOBS_STATE_CATALOG_H_
#define JACO_JOBS_STATE_CATALOG_H_

#include <string>
#include <vector>

#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The instances of the service with this name, healthy or not, the oldest
// first. Index::services has all names.
std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const std::string& name);
// The instances of one allocation; none unless it is live and its tasks have
// begun.
std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const Allocation& allocation);

// The state of a check, by the positions of its service in the group and of
// itself in that; pending if the agent has not told it.
const CheckState& StateOf(const Allocation& allocation, const Group& group,
                          int service, int check);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_CATALOG_H_
