#ifndef JACO_JOBS_SCHEDULER_RESCHEDULE_H_
#define JACO_JOBS_SCHEDULER_RESCHEDULE_H_

#include <optional>

#include "jaco/base/time.h"
#include "jaco/jobs/job.pb.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

// The time from the end of a failed allocation to its replacement; nullopt when
// the policy is used up.
std::optional<Duration> RescheduleDelay(const ReschedulePolicy& policy,
                                        const Allocation& failed);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_RESCHEDULE_H_
