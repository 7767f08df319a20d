#ifndef JACO_JOBS_SCHEDULER_RESCHEDULE_H_
#define JACO_JOBS_SCHEDULER_RESCHEDULE_H_

#include <optional>

#include "jaco/base/time.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// Returns how long to wait before replacing a failed allocation, or nullopt if
// the policy has no attempts left.
std::optional<Duration> RescheduleDelay(const ReschedulePolicy& policy,
                                        const Allocation& failed);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_RESCHEDULE_H_
