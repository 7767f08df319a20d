// What `jaco doctor` says about zones and explicit nonvoters.

#ifndef JACO_JACO_OPS_OVERVIEW_ZONE_PROBLEMS_H_
#define JACO_JACO_OPS_OVERVIEW_ZONE_PROBLEMS_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/ops/overview/overview.h"

namespace jaco::server {

// Adds whether the cluster survives the loss of each zone, given the members
// that are down now. Adds nothing for a cluster without zones and nonvoters.
void AddZoneProblems(const ClusterView& view, std::vector<Problem>& problems);

// Returns the problem of a server with these settings in a cluster that lacks
// Feature::kZones, or nullopt if the server has neither setting.
std::optional<Problem> PendingZoneProblem(const std::string& name,
                                          const std::string& zone,
                                          bool non_voter);

}  // namespace jaco::server

#endif  // JACO_JACO_OPS_OVERVIEW_ZONE_PROBLEMS_H_
