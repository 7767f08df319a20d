// Creates and grows clusters in each of the supported ways, under faults.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_FORMATION_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_FORMATION_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// Returns a cluster with random settings and `size` servers, which are off.
DrillCluster PlanCluster(DrillContext& drill, uint64_t size,
                         std::optional<Formation> formation = std::nullopt);
// Starts the servers of a planned cluster and waits until they are its members.
void FormCluster(DrillContext& drill, DrillCluster& cluster);
// Adds a new server, unless the cluster is large already.
void AddServer(DrillContext& drill, DrillCluster& cluster);
// Makes `number` a member. It must be allocated with the cluster's setup.
void JoinServer(DrillContext& drill, DrillCluster& cluster, NodeNumber number);
// Wipes all servers, and then waits for longer than any two clocks differ.
void DestroyCluster(DrillContext& drill, DrillCluster& cluster);

// Runs `member add`, and returns the member's ID.
uint64_t AddEtcdMember(DrillContext& drill, const DrillCluster& cluster,
                       const std::string& url, bool is_learner);
// Returns a join token for the node `name`, or for any node if that is empty.
std::string IssueDrillJoinToken(DrillContext& drill,
                                const DrillCluster& cluster,
                                const std::string& name);
// Checks that a new server cannot join with `token`.
void ExpectJoinRefused(DrillContext& drill, const DrillCluster& cluster,
                       const std::string& token);
// Restarts a server that could not read its bootstrap state because of an I/O
// error, and that therefore refuses to bootstrap.
void RestartIfExcluded(DrillContext& drill, NodeNumber server);
// Runs an action of the Redis Enterprise API once. Returns when it has ended.
void RunBootstrapAction(DrillContext& drill, NodeNumber server,
                        const std::string& action, const std::string& body);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_FORMATION_H_
