// Steps of a drill that move the keys to another cluster, which then replaces
// `cluster`. docs/manual/etcd/migrate.md describes the procedures.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MIGRATION_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MIGRATION_H_

#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// Imports an etcd snapshot or a backup into a new or a used cluster.
void ImportIntoCluster(DrillContext& drill, DrillCluster& cluster);
// Follows the cluster while it accepts writes, and then switches.
void FollowCluster(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_MIGRATION_H_
