// The invariants of jobs that hold once the faults are over and all is quiet.

#ifndef JACO_SIM_JOBS_JOB_GOALS_H_
#define JACO_SIM_JOBS_JOB_GOALS_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Says what is left to do; empty when every evaluation has ended or is blocked
// for a true reason, every job has what it wants or such a reason, and every
// drain is through or has one. All programs behave by then, and batch jobs end.
// The judgement shares only Holds, ResourcesOf and the index of the tables with
// the scheduler, so it does not see a bug in those.
std::string UnmetGoal(const jobs::JobTables& tables);

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_GOALS_H_
