// Checks that each node's data plane follows a committed state, and that this
// state is no older than the node's recent heartbeats.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_VIEW_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_VIEW_RULES_H_

#include <map>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/mesh/view_model.h"

namespace jaco::sim {

class ViewRules {
 public:
  // How long an agent may take to store and apply a view that it has received.
  static constexpr Duration kApplyTime = Seconds(1);

  // `findings` must outlive this object.
  explicit ViewRules(Findings& findings) : findings_(findings) {}

  void OnEntry(const jobs::JobTables& tables, Instant now);
  // Checks the view that a node has when the response to a poll arrives.
  void OnAnswered(const std::string& host_id, const ViewLines& view,
                  Instant sent, Instant now);
  // Allows any view until the node's next agent has heard from the servers.
  void OnAgentGone(const std::string& host_id) {
    nodes_[host_id].polls.clear();
  }
  // Describes how `view` differs from the latest state, or returns an empty
  // string.
  std::string Mismatch(const std::string& host_id, const ViewLines& view);

 private:
  struct Node {
    ViewLines current;
    std::map<ViewLines, Instant> right_until;
    // When each poll was sent, by the time of its response.
    std::map<Instant, Instant> polls;
  };

  Findings& findings_;
  std::map<std::string, Node> nodes_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_VIEW_RULES_H_
