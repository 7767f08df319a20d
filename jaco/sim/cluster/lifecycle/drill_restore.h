// Steps of a drill that return to a backup or a snapshot.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RESTORE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RESTORE_H_

#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"

namespace jaco::sim {

// These lose `cluster` some time after saving it, and replace it with a
// restored one, sometimes twice.
void RestoreBackup(DrillContext& drill, DrillCluster& cluster);
void RestoreEtcdSnapshot(DrillContext& drill, DrillCluster& cluster);

// Replaces `cluster` with one of the previous release. Then upgrades that in
// place, or restores its backup or etcd snapshot on the newest build.
void UpgradeFromRelease(DrillContext& drill, DrillCluster& cluster);

// Rolls the running cluster back to a snapshot.
void RollBackCluster(DrillContext& drill, DrillCluster& cluster);

// Restores `backup` on one server, checks the result, and destroys the server.
void RestoreWorldBackup(DrillContext& drill, const WorldBackup& backup);

// Checks that the short lease, which has just restarted, expires after its full
// TTL. Does nothing if the cluster has several servers, which would elect a new
// leader after each leap.
void AwaitRestoredLease(DrillContext& drill, DrillCluster& cluster);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_RESTORE_H_
