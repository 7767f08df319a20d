// The last phase of a world with the mesh. New nodes run random stacks while an
// operator saves and restores snapshots, and while servers and nodes fail.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_MESH_ROLLBACK_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_MESH_ROLLBACK_H_

#include <cstdint>

#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// Runs at most until `last_event`, and reports to the world's findings. Returns
// the number of restores. `world` must have no jobs or agents. It must not run
// afterwards, because other workloads assume that the state never goes back.
int RunMeshRollback(World& world, uint64_t last_event);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_MESH_ROLLBACK_H_
