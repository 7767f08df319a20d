// The last step of a drill, in which weeks pass.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_IDLE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_IDLE_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Lets `days` pass in leaps between short stretches of running. Checks that
// tokens, leases, history and stopped jobs expire on time and nothing else
// does, that certificates are renewed, and that the servers do not grow.
void LeaveIdle(DrillContext& drill, DrillCluster& cluster, int days);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_IDLE_H_
