// Clients of the HTTP API, for worlds with the option `http_api`.

#ifndef JACO_SIM_CLUSTER_API_API_WORKLOAD_H_
#define JACO_SIM_CLUSTER_API_API_WORKLOAD_H_

#include <memory>
#include <vector>

#include "jaco/sim/cluster/members/token_history.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim::api {

// `world` and `tokens` must outlive the result.
std::unique_ptr<ClusterWorkload> NewApiWorkload(
    World& world, const std::vector<Operation>& operations,
    TokenHistory& tokens);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_API_WORKLOAD_H_
