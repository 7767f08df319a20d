// Checks that the cluster of a drill has the members that the operator
// intended.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MEMBERS_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MEMBERS_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// Returns a server of `cluster` that considers itself the leader, or kWorld.
NodeNumber LeaderOf(DrillContext& drill, const DrillCluster& cluster);

// Ends the faults and waits until the cluster is quiet: it has the right
// members and voters, all have the same log, and no request is in progress.
// Returns false if the run must end.
bool AwaitQuiet(DrillContext& drill, const DrillCluster& cluster);

// Returns true if no certificate is overdue for renewal.
bool HasFreshCertificates(DrillContext& drill, const DrillCluster& cluster);

// Checks the members that each API reports. Requires a quiet cluster.
void VerifyMembers(DrillContext& drill, const DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MEMBERS_H_
