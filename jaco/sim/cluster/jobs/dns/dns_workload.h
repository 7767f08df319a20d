// A client that looks up services by DNS. Needs the options `hosts` and
// `client_streams`.

#ifndef JACO_SIM_CLUSTER_JOBS_DNS_DNS_WORKLOAD_H_
#define JACO_SIM_CLUSTER_JOBS_DNS_DNS_WORKLOAD_H_

#include <memory>
#include <vector>

#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class World;

// The kind has no clients unless `options` enable the workload.
ClientKind DnsClientKind(const SwarmOptions& options);

// `world` must outlive the workload.
std::unique_ptr<ClusterWorkload> MakeDnsWorkload(
    World& world, const std::vector<Operation>& operations);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_DNS_DNS_WORKLOAD_H_
