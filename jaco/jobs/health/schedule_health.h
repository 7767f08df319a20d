// Finds the problems of schedules that the tables of one job do not show.

#ifndef JACO_JOBS_HEALTH_SCHEDULE_HEALTH_H_
#define JACO_JOBS_HEALTH_SCHEDULE_HEALTH_H_

#include "jaco/env/clock.h"
#include "jaco/jobs/health/health.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Adds the problem of a periodic job whose time zone this server lacks, or
// those of a stack whose scheduled services do not run.
void AddScheduleProblems(const JobTables& tables, const JobRecord& job,
                         const env::Clock& clock, JobHealth& health);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_SCHEDULE_HEALTH_H_
