// The scheduler is a pure function of the tables. It compares a job's desired
// state with its allocations and plans the changes between them.

#ifndef JACO_JOBS_SCHEDULER_SCHEDULER_H_
#define JACO_JOBS_SCHEDULER_SCHEDULER_H_

#include <cstdint>
#include <string>

#include "jaco/base/version.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

struct ScheduleOptions {
  int64_t now_unix_ms = 0;
  bool force_reschedule = false;
  // Reschedules that are due by this time count as due, regardless of the
  // clock.
  int64_t waited_until_unix_ms = 0;
};

// Plans as many changes for one job as fit in the round. The caller fills in
// the plan's evaluation fields. Call this at most once per job and round.
Plan Schedule(const std::string& job_id, const ScheduleOptions& occasion,
              Round* round);

// Returns true if the plan changes any allocation or deployment.
bool HasChanges(const Plan& plan);

// Returns what registering `job` would do. The job must have passed
// CheckRegister.
DryRunResult DryRun(const JobTables& tables, const Job& job,
                    int64_t now_unix_ms,
                    uint32_t feature_level = kFeatureLevel);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_SCHEDULER_H_
