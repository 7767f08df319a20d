// Checks the parts of etcd's API whose results depend on the members of a
// cluster and their settings. All functions require a quiet cluster.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ETCD_API_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ETCD_API_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Checks the status and readiness of a member, and whether it may lead.
void VerifyEtcdStatus(DrillContext& drill, const DrillCluster& cluster);

// Adds, updates and removes members that never start.
void EditEtcdMembers(DrillContext& drill, DrillCluster& cluster);

// Sends requests at the configured limits, and just beyond them.
void ProbeEtcdLimits(DrillContext& drill, DrillCluster& cluster);

// Stops all servers but one, which must serve exactly the local requests.
void ServeWithoutQuorum(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_ETCD_API_H_
