// Checks the job invariants that must hold after every log entry. The checks
// use the rows themselves, not the indexes that the scheduler relies on.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_RULES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "absl/types/span.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/launch_rules.h"

namespace jaco::sim {

class JobRules {
 public:
  // `findings` must outlive this object. `clocks_are_right` means that no wall
  // clock is off by more than a second.
  JobRules(Findings& findings, bool clocks_are_right)
      : findings_(findings), clocks_are_right_(clocks_are_right) {}

  // Checks the changes of one log entry. `tables` must already include them.
  void OnEntry(const jobs::JobTables& tables, uint64_t index,
               absl::Span<const JobRowChange> changes, uint32_t feature_level);

  // Checks that the rows that one log entry wrote carry its index. Blocking
  // queries and the reference models find changed rows by it.
  void CheckIndexes(uint64_t index, absl::Span<const JobRowChange> changes);

  // Returns true if the servers have ever marked the allocation as lost.
  bool WasLost(const std::string& id) const { return lost_.contains(id); }
  bool WasCanary(const std::string& id) const { return canaries_.contains(id); }
  // Returns true if the allocation was placed for a group that runs on every
  // node.
  bool IsPerNode(const std::string& id) const { return per_node_.contains(id); }

 private:
  // Identifies an allocation name within one version of its job.
  using Turn = std::tuple<uint64_t, std::string, jobs::PlacementKey>;
  static Turn TurnOf(const jobs::Allocation& allocation) {
    return {allocation.version_index(), allocation.group(),
            jobs::PlacementKeyOf(allocation)};
  }

  void Fail(absl::string_view invariant, const jobs::Allocation& allocation,
            absl::string_view what);
  void OnAllocation(const jobs::JobTables& tables, uint64_t index,
                    const std::optional<jobs::Allocation>& before,
                    const jobs::Allocation* after);
  void OnPlaced(const jobs::JobTables& tables, const jobs::Allocation& placed);
  void OnRescheduled(const jobs::JobTables& tables,
                     const jobs::Allocation& placed);
  void OnUpdated(const jobs::JobTables& tables, const jobs::Allocation& placed);
  void OnRebalanced(const jobs::JobTables& tables,
                    const jobs::Allocation& placed);
  void CheckVictims(const jobs::JobTables& tables,
                    const jobs::Allocation& placed);
  void CheckPlacementKey(const jobs::JobTables& tables,
                         absl::Span<const jobs::Allocation* const> placement);
  void CheckHosts(const jobs::JobTables& tables, uint64_t index);
  void CheckReferences(const jobs::JobTables& tables,
                       absl::Span<const JobRowChange> changes);
  void CheckNames(const jobs::JobTables& tables);
  void CheckSummaries(const jobs::JobTables& tables);
  void CheckEvaluations(const jobs::JobTables& tables);

  Findings& findings_;
  const bool clocks_are_right_;
  // IDs of the evaluations that were open before the current entry.
  std::set<std::string> open_evaluations_;
  std::set<std::string> lost_, canaries_, per_node_;
  std::set<std::string>
      sparing_;  // Hosts whose drain ignored system jobs before the entry.
  // What each host may use. This is its capacity, or after that has shrunk,
  // what its allocations still use.
  std::map<std::string, jobs::Resources> allowances_;
  std::set<Turn> succeeded_;
  std::map<Turn, uint32_t> reschedules_;
  // The index since which each allocation has been continuously healthy.
  std::map<std::string, uint64_t> healthy_since_;
  // Allocations that replaced a healthy allocation and have not been healthy
  // yet.
  std::set<std::string> on_trial_;
  DeploymentRules deployments_{findings_, clocks_are_right_};
  LaunchRules launches_{findings_};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_RULES_H_
