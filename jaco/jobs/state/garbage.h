// Decides which rows are no longer needed, regardless of their age. The leader
// searches for such rows, and the state machine checks each again before
// deleting it. So `IsGarbage` must keep its results for the rows of released
// versions, or the servers of a mixed cluster diverge.

#ifndef JACO_JOBS_STATE_GARBAGE_H_
#define JACO_JOBS_STATE_GARBAGE_H_

#include <cstdint>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// These return true if the row can be deleted. An allocation that records the
// outcome for its name is kept while its version is in use. Without it,
// finished work would run again and an exhausted reschedule policy would start
// over.
bool IsGarbage(const JobTables& tables, const Allocation& allocation);
bool IsGarbage(const JobTables& tables, const Evaluation& evaluation);
bool IsGarbage(const JobTables& tables, const JobRecord& job);
bool IsGarbage(const JobTables& tables, const Host& host);
bool IsGarbage(const JobTables& tables, const Deployment& deployment);

// Returns true if the allocation is the last with its name and records
// reschedule attempts that would still count if the job fell back to their
// version. The leader does not propose such an allocation for deletion. The
// state machine must not check this, because released servers do not.
bool HoldsRescheduleAttempts(const JobTables& tables,
                             const Allocation& allocation, int64_t now_unix_ms);

// Returns true if the allocation waits for a replacement in a slot beyond the
// fallback version's count. Without the allocation, the slot would look new and
// stay empty. As above, only the leader checks this.
bool HoldsFallbackSlot(const JobTables& tables, const Allocation& allocation);

// Returns true if the allocation is the newest of its slot and has succeeded,
// so that the scheduler does not run the fallback version there. As above, only
// the leader checks this.
bool RulesOutFallback(const JobTables& tables, const Allocation& allocation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_GARBAGE_H_
