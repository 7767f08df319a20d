// What a RegionWorld must reach once its faults have ended. Each function
// returns what is still missing, or an empty string.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_GOALS_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_GOALS_H_

#include <string>

#include "jaco/sim/cluster/regions/region_world.h"

namespace jaco::sim {

// Regions that trust each other agree on the members, and a removal has reached
// both sides. This needs no operator.
std::string MissingAgreement(RegionWorld& world);

// Every server has exactly the other regions as members, with their present
// servers, and reports them as alive.
std::string MissingMember(RegionWorld& world);

// No server holds a request, a stream, a link or a timer that it does not need.
// Requires that all regions are members and that no client is active.
std::string LeakedResource(RegionWorld& world);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_GOALS_H_
