// The workload of worlds with `volumes`.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_WORKLOAD_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_WORKLOAD_H_

#include <memory>
#include <vector>

#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind VolumeClientKind(const SwarmOptions& options);

// `world` must outlive the result, and must have no other workload, because
// the state of its servers is rolled back.
std::unique_ptr<ClusterWorkload> MakeVolumeWorkload(
    World& world, const std::vector<Operation>& operations);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_WORKLOAD_H_
