// Clients that use the objects of one region through any server of any region.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_CLIENTS_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_CLIENTS_H_

#include <cstdint>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/regions/region_caller.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind RegionClientKind(const SwarmOptions& options);

// Returns a request with the management token for a random server and region.
RegionRequest DrawRegionRequest(RegionWorld& world, Prng& prng);

// Makes `request` write a variable that is marked with its region.
void MakeVariableWrite(absl::string_view region, Prng& prng,
                       RegionRequest& request);

// Starts an operation of RegionClientKind.
void StartRegionOperation(RegionWorld& world, RegionCaller& caller,
                          const Operation& operation);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_CLIENTS_H_
