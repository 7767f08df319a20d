// Schedules one task group. Only the scheduler includes this header.

#ifndef JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
#define JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_

#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/scheduler/plan_builder.h"

namespace jaco::jobs {

// Adds to `builder` the changes needed by the job's group at index `position`.
// Returns the number of allocations for each kind of change.
GroupDryRunResult ScheduleGroup(const JobVersion& version, int position,
                                PlanBuilder& builder);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
