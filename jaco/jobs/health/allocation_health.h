// Decides whether an allocation works now. A deployment's verdict cannot tell,
// because it never changes once it is set.

#ifndef JACO_JOBS_HEALTH_ALLOCATION_HEALTH_H_
#define JACO_JOBS_HEALTH_ALLOCATION_HEALTH_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/health/health.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

struct AllocationHealth {
  Health health = Health::kHealthy;
  std::string task = {};  // The task that `why` is about, if any.
  std::string why = {};   // Never empty if the allocation is failing.
  bool crash_loops = false;
  // The allocation works, but would be in a crash loop if the reboots of its
  // node and the losses of its supervisors counted as crashes.
  bool is_often_interrupted = false;
};

// REQUIRES: the allocation is live, or has succeeded, failed or been lost.
AllocationHealth AssessAllocation(const JobTables& tables,
                                  const Allocation& allocation,
                                  int64_t now_unix_ms);

// Returns true if the task runs to completion before or after the main tasks.
bool IsOneShotHook(const Group& group, const std::string& task);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_ALLOCATION_HEALTH_H_
