// Job invariants that must hold after the faults stop and the cluster is idle.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_GOALS_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_GOALS_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"

namespace jaco::sim {

// Returns a description of unfinished work. Returns an empty string if every
// evaluation, job and drain is either complete or blocked for a valid reason.
// Assumes that programs no longer fail and that batch jobs finish. The check
// shares only MayPreempt, ResourcesOf and the table index with the scheduler,
// so it cannot detect bugs in those.
std::string UnmetGoal(const jobs::JobTables& tables);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_GOALS_H_
