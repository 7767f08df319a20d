#ifndef JACO_JOBS_SERVICE_COPIES_SKIPPED_HOOKS_H_
#define JACO_JOBS_SERVICE_COPIES_SKIPPED_HOOKS_H_

#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Adds a warning to the result of a backup if a service that has a hook for it
// is not placed. Agents know only the hooks of their allocations.
void WarnOfSkippedHooks(const JobTables& tables, VolumeResult& result);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COPIES_SKIPPED_HOOKS_H_
