// The steps of a drill that tamper with a server's data directory.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DATA_DIR_STEPS_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DATA_DIR_STEPS_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Corrupts a snapshot or a log segment of a running server, whose scrub must
// repair it.
void CorruptRaftFile(DrillContext& drill, DrillCluster& cluster);
// Deletes a row from a follower's state store. The follower must exit, and then
// fetch the state of the majority.
void DivergeClusterState(DrillContext& drill, DrillCluster& cluster);
// Starts a second server on a clone of a follower's data directory.
void CloneDataDirectory(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DATA_DIR_STEPS_H_
