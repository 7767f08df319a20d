// Checks the invariants of volumes, sticky disks, reserved cores and devices.

#ifndef JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_RULES_H_

#include <set>
#include <string>

#include "absl/types/span.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/job_rows.h"

namespace jaco::sim {

// Checks the changes of one log entry, which `tables` must already include.
// `deletions` has the IDs of the volumes, claims, nodes and jobs that operators
// have asked to remove.
void CheckVolumeRules(const jobs::JobTables& tables,
                      absl::Span<const JobRowChange> changes,
                      const std::set<std::string>& deletions,
                      Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_RULES_H_
