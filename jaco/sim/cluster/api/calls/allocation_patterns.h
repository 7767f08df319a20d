// The responses for allocations and nodes.

#ifndef JACO_SIM_CLUSTER_API_CALLS_ALLOCATION_PATTERNS_H_
#define JACO_SIM_CLUSTER_API_CALLS_ALLOCATION_PATTERNS_H_

#include <boost/json.hpp>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

const jobs::Group& GroupAt(const StateAt& state,
                           const jobs::Allocation& allocation);

// Returns the members that depend on no other row.
json::object AllocationRowPattern(const jobs::Allocation& allocation);
json::object AllocationStubPattern(const StateAt& state,
                                   const jobs::Allocation& allocation,
                                   bool with_resources, bool with_tasks);
json::object AllocationPattern(const StateAt& state,
                               const jobs::Allocation& allocation);

json::object HostStubPattern(const jobs::Host& host, bool with_resources);
json::object HostPattern(const jobs::Host& host);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_ALLOCATION_PATTERNS_H_
