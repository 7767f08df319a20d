// The invariants of deployments that hold after every entry of the log.

#ifndef JACO_SIM_JOBS_DEPLOYMENT_RULES_H_
#define JACO_SIM_JOBS_DEPLOYMENT_RULES_H_

#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "jaco/fsm/row_set.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// The group's part in the version's deployment while that may not spread; else
// null.
const jobs::GroupDeployment* HeldBack(const jobs::JobTables& tables,
                                      const jobs::JobVersion& version,
                                      const std::string& group);
// The version that stands in for it meanwhile, or null.
const jobs::JobVersion* FallbackOf(const jobs::JobTables& tables,
                                   const jobs::JobVersion& version,
                                   const std::string& group);

class DeploymentRules {
 public:
  // The arguments are those of JobRules.
  DeploymentRules(Findings& findings, bool clocks_are_right)
      : findings_(findings), clocks_are_right_(clocks_are_right) {}

  void OnEntry(const jobs::JobTables& tables, uint64_t index,
               absl::Span<const fsm::RowChange> changes);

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
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_DEPLOYMENT_RULES_H_
