#ifndef JACO_SIM_CLUSTER_JOBS_FILES_JOB_DEFAULTS_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_JOB_DEFAULTS_H_

#include "jaco/jobs/model/job.pb.h"

namespace jaco::sim {

// Returns the default policies that docs/manual/reference/job-keys.md gives.
jobs::Group DefaultGroupOf(jobs::JobType type);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_JOB_DEFAULTS_H_
