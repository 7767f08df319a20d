// The step of a drill that recovers from a lost quorum with peers.json.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RECOVERY_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RECOVERY_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Stops one server early, so that it lacks writes, and then all others.
// Recovers from that server, from an up-to-date one, from both, or from one
// after the other.
void RecoverQuorum(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RECOVERY_H_
