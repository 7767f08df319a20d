// Steps of a drill that maintain a running cluster. Each requires a quiet
// cluster and acts under faults.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_OPERATOR_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_OPERATOR_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Removes a running or a failed member, through one of the APIs.
void RemoveServer(DrillContext& drill, DrillCluster& cluster);
void MoveLeadership(DrillContext& drill, DrillCluster& cluster);
void ConfigureAutopilot(DrillContext& drill, DrillCluster& cluster);
// Rotates the CA and retires the old one.
void ReplaceAuthority(DrillContext& drill, DrillCluster& cluster);
// Gives one member, or all of them, another address.
void MoveServers(DrillContext& drill, DrillCluster& cluster);
// Cuts the power of all members.
void RestartCluster(DrillContext& drill, DrillCluster& cluster);
// Keeps all members off until their certificates have expired.
void OutliveCertificates(DrillContext& drill, DrillCluster& cluster);
// Makes invalid requests, which must be refused.
void MakeMistakes(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_OPERATOR_H_
