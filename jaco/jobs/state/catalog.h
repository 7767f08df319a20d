// The service catalog. It is derived from the rows of live allocations, so
// services need no registration and cannot leave stale entries.

#ifndef JACO_JOBS_STATE_CATALOG_H_
#define JACO_JOBS_STATE_CATALOG_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the healthy and unhealthy instances of a service, oldest first.
// Index::services lists all service names.
std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const std::string& name);
// Returns the service instances of one allocation. There are none unless the
// allocation is live and its tasks have been reported.
std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const Allocation& allocation);

// Returns the state of a check, which is pending until the agent reports it.
// `service` is an index into the group's services, and `check` is an index into
// that service's checks.
const CheckState& StateOf(const Allocation& allocation, const Group& group,
                          int service, int check);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_CATALOG_H_
