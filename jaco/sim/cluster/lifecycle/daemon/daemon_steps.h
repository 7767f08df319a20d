// The steps of a drill that concern how jacod starts and stops.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_DAEMON_STEPS_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_DAEMON_STEPS_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Checks a batch of random configurations, as `jacod --check` would.
void ValidateSettings(DrillContext& drill, DrillCluster& cluster);
// Restarts the leader of a quiet cluster, which must first find a successor.
void TerminateLeader(DrillContext& drill, const DrillCluster& cluster);
// Stops a server as SIGTERM does, with or without leave_on_terminate.
void TerminateServer(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_DAEMON_STEPS_H_
