// Decides which node a vacancy prefers, avoids or needs.

#ifndef JACO_JOBS_SCHEDULER_PLACEMENT_HINTS_H_
#define JACO_JOBS_SCHEDULER_PLACEMENT_HINTS_H_

#include "jaco/jobs/scheduler/placer.h"
#include "jaco/jobs/scheduler/vacancy.h"

namespace jaco::jobs {

// Returns all hints but `predecessors`. `placed` is the version to place, and
// `group` belongs to the current version.
Placer::Hints HintsFor(const JobTables& tables, const JobVersion& placed,
                       const Group& group, const Vacancy& vacancy);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PLACEMENT_HINTS_H_
