// The public path of jaco/sim/cluster/world/sim_node.h.

#ifndef JACO_SIM_SIM_NODE_H_
#define JACO_SIM_SIM_NODE_H_

#include "jaco/sim/cluster/world/sim_node.h"  // IWYU pragma: export

#endif  // JACO_SIM_SIM_NODE_H_
