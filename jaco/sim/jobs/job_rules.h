// The invariants of jobs that hold after every entry of the log. They are
// counted from the rows, not from the indexes that the scheduler goes by.

#ifndef JACO_SIM_JOBS_JOB_RULES_H_
#define JACO_SIM_JOBS_JOB_RULES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/types/span.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/jobs/deployment_rules.h"
#include "jaco/sim/jobs/launch_rules.h"

namespace jaco::sim {

class JobRules {
 public:
  // `findings` outlives this. With `clocks_are_right` no wall clock is wrong by
  // more than a second.
  JobRules(Findings& findings, bool clocks_are_right)
      : findings_(findings), clocks_are_right_(clocks_are_right) {}

  // One entry has made these changes, and `tables` have them.
  void OnEntry(const jobs::JobTables& tables, uint64_t index,
               absl::Span<const fsm::RowChange> changes);

  // Whether the servers have ever given the allocation up as lost.
  bool WasLost(const std::string& id) const { return lost_.contains(id); }
  bool WasCanary(const std::string& id) const { return canaries_.contains(id); }

 private:
  // A name within one version of its job.
  using Turn = std::tuple<uint64_t, std::string, jobs::Seat>;
  static Turn TurnOf(const jobs::Allocation& allocation) {
    return {allocation.version_index(), allocation.group(),
            jobs::SeatOf(allocation)};
  }

  void Fail(absl::string_view invariant, const jobs::Allocation& allocation,
            absl::string_view what);
  void OnAllocation(const jobs::JobTables& tables, uint64_t index,
                    const std::optional<jobs::Allocation>& before,
                    const std::optional<jobs::Allocation>& after);
  void OnPlaced(const jobs::JobTables& tables, const jobs::Allocation& placed);
  void OnRescheduled(const jobs::JobTables& tables,
                     const jobs::Allocation& placed);
  void OnUpdated(const jobs::JobTables& tables, const jobs::Allocation& placed);
  void OnRebalanced(const jobs::JobTables& tables,
                    const jobs::Allocation& placed);
  void CheckVictims(const jobs::JobTables& tables,
                    const jobs::Allocation& placed);
  void CheckSeat(const jobs::JobTables& tables,
                 std::vector<const jobs::Allocation*> seat);
  void CheckHosts(const jobs::JobTables& tables, uint64_t index);
  void CheckNames(const jobs::JobTables& tables);
  void CheckEvaluations(const jobs::JobTables& tables);

  Findings& findings_;
  const bool clocks_are_right_;
  std::set<std::string> open_evaluations_;  // before the entry
  std::set<std::string> lost_, canaries_;
  std::set<std::string>
      sparing_;  // hosts whose drain ignored system jobs before the entry
  std::set<Turn> succeeded_;
  std::map<Turn, uint32_t> reschedules_;
  // The index since which an allocation has been healthy without a pause.
  std::map<std::string, uint64_t> healthy_since_;
  // Allocations that took the place of a healthy one, and were never healthy
  // yet.
  std::set<std::string> on_trial_;
  DeploymentRules deployments_{findings_, clocks_are_right_};
  LaunchRules launches_{findings_};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_RULES_H_
