// The scheduler is a function of the tables: it
// compares what a job wants with what there is, and plans the difference.

#ifndef JACO_JOBS_SCHEDULER_SCHEDULER_H_
#define JACO_JOBS_SCHEDULER_SCHEDULER_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/forecast.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

struct Occasion {
  int64_t now_unix_ms = 0;
  bool force_reschedule = false;
  // Reschedules up to this time have waited long enough, whatever the clock
  // says.
  int64_t waited_until_unix_ms = 0;
};

// Plans for one job as much as the round has room for. The fields about the
// evaluation are left to the caller. A round has one plan of a job at most.
Plan Schedule(const std::string& job_id, const Occasion& occasion,
              Round* round);

// Whether the plan changes an allocation.
bool HasChanges(const Plan& plan);

// The outcome of registering `job`, which CheckRegister has accepted.
Forecast DryRun(const JobTables& tables, const Job& job, int64_t now_unix_ms);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_SCHEDULER_H_
