// Rows that nothing needs any more, whatever their age. The leader looks for
// them, and the state machine asks again before it forgets one.

#ifndef JACO_JOBS_STATE_GARBAGE_H_
#define JACO_JOBS_STATE_GARBAGE_H_

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The allocation that tells what became of its name stays with its version:
// without it the work would be done again, and a used-up policy begin anew.
bool IsGarbage(const JobTables& tables, const Allocation& allocation);
bool IsGarbage(const JobTables& tables, const Evaluation& evaluation);
bool IsGarbage(const JobTables& tables, const JobRecord& job);
bool IsGarbage(const JobTables& tables, const Host& host);
bool IsGarbage(const JobTables& tables, const Deployment& deployment);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_GARBAGE_H_
