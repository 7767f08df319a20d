// Connects the checkers of this folder to the log and to the hosts.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_MESH_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_MESH_RULES_H_

#include <memory>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/jobs/mesh/start_order.h"
#include "jaco/sim/cluster/jobs/mesh/view_rules.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class MeshRules {
 public:
  // Both arguments must outlive this object.
  MeshRules(World& world, const std::vector<std::unique_ptr<AgentHost>>& hosts)
      : world_(world), hosts_(hosts) {}

  void OnEntry(const jobs::JobTables& tables);
  // Must precede OnEntry for an entry that restores a snapshot.
  void OnRestore(const jobs::JobTables& tables) { order_.OnRestore(tables); }
  void OnAnswered(const std::string& host_id, Instant sent);
  void OnAgentGone(const std::string& host_id) { views_.OnAgentGone(host_id); }

  // Describes a node whose subnet, view or addresses are not what `tables`
  // require, or returns an empty string.
  std::string WhyNotConverged(const jobs::JobTables& tables);

 private:
  World& world_;
  const std::vector<std::unique_ptr<AgentHost>>& hosts_;
  StartOrder order_{world_.findings()};
  ViewRules views_{world_.findings()};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_MESH_RULES_H_
