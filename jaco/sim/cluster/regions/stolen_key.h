// Checks that a region's key, together with the hashes that every region has,
// does not allow acting as a global token in another region.

#ifndef JACO_SIM_CLUSTER_REGIONS_STOLEN_KEY_H_
#define JACO_SIM_CLUSTER_REGIONS_STOLEN_KEY_H_

#include "jaco/sim/cluster/regions/region_world.h"

namespace jaco::sim {

// Runs the world, so it must not be called in an event. Requires that all
// regions reach each other and accept kRegionSecret.
void ActWithStolenKey(RegionWorld& world);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_STOLEN_KEY_H_
