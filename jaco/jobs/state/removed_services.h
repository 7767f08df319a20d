// Keeps an automatic revert from undoing `jaco compose down SERVICE`, which may
// also have deleted the service's volumes.

#ifndef JACO_JOBS_STATE_REMOVED_SERVICES_H_
#define JACO_JOBS_STATE_REMOVED_SERVICES_H_

#include "absl/status/statusor.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Removes the services from `stable` that were taken down after that version,
// but keeps those that an update has dropped. Returns true if `stable` has
// changed, or the reason against a revert. The state machine calls this
// function, so changing the rules requires a new feature level.
absl::StatusOr<bool> CarryOverRemovals(const JobTables& tables,
                                       JobVersion& stable);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_REMOVED_SERVICES_H_
