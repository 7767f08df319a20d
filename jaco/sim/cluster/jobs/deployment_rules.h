// Deployment invariants that must hold after every log entry.

#ifndef JACO_SIM_CLUSTER_JOBS_DEPLOYMENT_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_DEPLOYMENT_RULES_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/types/span.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/job_rows.h"

namespace jaco::sim {

// Returns the group's state in the version's deployment if the rollout is held
// back, and null otherwise. A rollout is held back while its canaries await
// promotion, while the group waits for its dependencies, or if the deployment
// is neither running nor successful.
const jobs::GroupDeployment* HeldBack(const jobs::JobTables& tables,
                                      const jobs::JobVersion& version,
                                      const std::string& group);
// Returns the version that is used while the rollout is held back, or null.
const jobs::JobVersion* FallbackOf(const jobs::JobTables& tables,
                                   const jobs::JobVersion& version,
                                   const std::string& group);

class DeploymentRules {
 public:
  // The arguments are the same as for JobRules.
  DeploymentRules(Findings& findings, bool clocks_are_right)
      : findings_(findings), clocks_are_right_(clocks_are_right) {}

  void OnEntry(const jobs::JobTables& tables, uint64_t index,
               absl::Span<const JobRowChange> changes, uint32_t feature_level);

 private:
  void Fail(absl::string_view invariant, const jobs::Deployment& deployment,
            absl::string_view what);
  void OnPlaced(const jobs::JobTables& tables, const jobs::Allocation& placed);
  void OnChanged(const jobs::JobTables& tables, uint64_t index,
                 const jobs::Deployment& before, const jobs::Deployment& after);
  void OnFailed(const jobs::JobTables& tables, uint64_t index,
                const jobs::Deployment& before, const jobs::Deployment& after);

  Findings& findings_;
  const bool clocks_are_right_;
  // The stable version of each deployment before the current entry. A revert
  // may drop that version from the tables.
  std::map<std::string, jobs::JobVersion> revert_targets_;
  // For stacks, those jobs without the services that were taken down since.
  std::map<std::string, jobs::Job> stack_targets_;
  uint32_t feature_level_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_DEPLOYMENT_RULES_H_
