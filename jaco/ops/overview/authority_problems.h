#ifndef JACO_JACO_OPS_OVERVIEW_AUTHORITY_PROBLEMS_H_
#define JACO_JACO_OPS_OVERVIEW_AUTHORITY_PROBLEMS_H_

#include <optional>
#include <vector>

#include "jaco/jobs/health/health.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// Returns the problems of the copy from the authoritative region. There is
// always one unless the copy is complete and current. In the authoritative
// region, returns those of its followers.
std::vector<jobs::Problem> AuthorityProblems(
    const NodeHandle& node, const regions::RegionMonitor& monitor);

// Returns a problem if this server's `authoritative_region` is not the region
// that its cluster follows.
std::optional<jobs::Problem> AuthoritySettingProblem(const NodeHandle& node);

}  // namespace jaco::server

#endif  // JACO_JACO_OPS_OVERVIEW_AUTHORITY_PROBLEMS_H_
