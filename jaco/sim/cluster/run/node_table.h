// A human-readable table of the current state of all simulated nodes.

#ifndef JACO_SIM_CLUSTER_RUN_NODE_TABLE_H_
#define JACO_SIM_CLUSTER_RUN_NODE_TABLE_H_

#include <string>

#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// Returns a header line and one line for each node, followed by the tail of
// each log and the links that are blocked.
std::string DescribeNodes(World& world);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_RUN_NODE_TABLE_H_
