// Tracks which earlier allocations may have the sticky disk of a slot, or
// the files of a durable replica.

#ifndef JACO_JOBS_STATE_STICKY_DISK_H_
#define JACO_JOBS_STATE_STICKY_DISK_H_

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Sets the disk sources of `next`, which replaces `previous`. Must be called
// before `previous` is stopped.
void InheritDisk(const JobTables& tables, const Allocation& previous,
                 Allocation& next);

// Returns true if a finished allocation of the job `current` must be kept,
// because it records the node of its slot's data or because a successor still
// needs its files. Agents delete the files of purged allocations.
bool LeadsToData(const JobTables& tables, const JobVersion& current,
                 const Allocation& allocation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_STICKY_DISK_H_
