// The rules for durable replicas and for drains with volumes.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_REPLICA_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_REPLICA_RULES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Reports job_replica and volume_drain. Each job must have one replica.
class ReplicaRules {
 public:
  // Both arguments must outlive this object.
  ReplicaRules(const jobs::JobTables& tables, Findings& findings)
      : tables_(tables), findings_(findings) {}

  // Called around each entry with a command about jobs.
  void BeforeEntry();
  void AfterEntry(const jobs::Command& command);
  void AfterRollback() { hostnames_.clear(); }
  void OnStart(const agent::ProcessId& id, const agent::ProcessSpec& spec);

 private:
  void CheckAdoptions(const jobs::Plan& plan);
  void CheckReschedules(const jobs::Plan& plan);
  void CheckExpiry(const std::string& id);
  bool MustWait(const jobs::Allocation& one) const;
  void Fail(const std::string& allocation, absl::string_view what);

  const jobs::JobTables& tables_;
  Findings& findings_;
  // The IDs of allocations and nodes before the present entry.
  std::vector<std::string> waiting_;
  std::vector<std::string> draining_;
  std::vector<std::string> kept_copies_;  // Not current, deleted or erased.
  std::map<std::string, std::string> hostnames_;  // Keyed by job.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_REPLICA_RULES_H_
