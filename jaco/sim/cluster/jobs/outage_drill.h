// Cuts one node off after the cluster has recovered. Without other faults, the
// time until the node is marked as down has an upper bound, and nothing but the
// node's return can cause its jobs to be placed again.

#ifndef JACO_SIM_CLUSTER_JOBS_OUTAGE_DRILL_H_
#define JACO_SIM_CLUSTER_JOBS_OUTAGE_DRILL_H_

#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class OutageDrill {
 public:
  // All arguments must outlive the drill.
  OutageDrill(World& world, const jobs::JobTables& tables, AgentHost& host)
      : world_(world), tables_(tables), host_(host) {}

  // Must be polled. Returns what is still missing, or an empty string once the
  // node has been reconnected.
  std::string WhyNotDone();

 private:
  World& world_;
  const jobs::JobTables& tables_;
  AgentHost& host_;
  raft::Term term_;
  Instant since_;
  bool done_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_OUTAGE_DRILL_H_
