// The wire-level client of the etcd port, and the faults of its connections.
// Needs the options `keys` and `client_streams`.

#ifndef JACO_SIM_CLUSTER_WIRE_ETCD_ETCD_WIRE_WORKLOAD_H_
#define JACO_SIM_CLUSTER_WIRE_ETCD_ETCD_WIRE_WORKLOAD_H_

#include <memory>
#include <vector>

#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class World;

// The kind has no clients unless `options` enable the workload.
ClientKind EtcdWireClientKind(const SwarmOptions& options);

// `world` must outlive the workload.
std::unique_ptr<ClusterWorkload> MakeEtcdWireWorkload(
    World& world, const std::vector<Operation>& operations);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WIRE_ETCD_ETCD_WIRE_WORKLOAD_H_
