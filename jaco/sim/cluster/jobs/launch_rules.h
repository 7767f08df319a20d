// Invariants of periodic and dispatched jobs.

#ifndef JACO_SIM_CLUSTER_JOBS_LAUNCH_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_LAUNCH_RULES_H_

#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/job_rows.h"

namespace jaco::sim {

// Returns the launch period of a generated job, whose cron pattern is "*/N * *
// * * * *".
int64_t PeriodMsOf(const jobs::Job& job);

// Checks a launch that a leader has computed from `tables` at `unix_ms`.
// Returns a violation, or an empty string.
std::string CheckProposedLaunch(const jobs::JobTables& tables,
                                const jobs::Launch& launch, int64_t unix_ms);

class LaunchRules {
 public:
  // `findings` must outlive this object.
  explicit LaunchRules(Findings& findings) : findings_(findings) {}

  void OnEntry(const jobs::JobTables& tables,
               absl::Span<const JobRowChange> changes);

 private:
  void OnTime(const jobs::JobTables& tables, const jobs::JobRecord& before,
              const jobs::JobRecord& after);
  void OnChild(const jobs::JobTables& tables, const jobs::JobRecord& child);

  Findings& findings_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_LAUNCH_RULES_H_
