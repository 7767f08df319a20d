#include "jaco/sim/cluster/jobs/files/job_defaults.h"

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::sim {

jobs::Group DefaultGroupOf(jobs::JobType type) {
  constexpr int64_t kMinuteNs = Seconds(60).nanoseconds();
  constexpr int64_t kDayNs = kMinuteNs * 60 * 24;
  const bool batch = jobs::IsBatch(type);
  jobs::Group group;
  group.mutable_restart()->set_attempts(batch ? 3 : 2);
  group.mutable_restart()->set_interval_ns(batch ? kDayNs : 30 * kMinuteNs);
  group.mutable_restart()->set_delay_ns(Seconds(15).nanoseconds());
  jobs::ReschedulePolicy& reschedule = *group.mutable_reschedule();
  if (type == jobs::JOB_TYPE_BATCH) {
    reschedule.set_attempts(1);
    reschedule.set_interval_ns(kDayNs);
    reschedule.set_delay_ns(Seconds(5).nanoseconds());
  }
  if (batch) return group;
  reschedule.set_unlimited(true);
  reschedule.set_delay_ns(Seconds(30).nanoseconds());
  reschedule.set_delay_function(jobs::DELAY_FUNCTION_EXPONENTIAL);
  reschedule.set_max_delay_ns(60 * kMinuteNs);
  jobs::Rolling& update = *group.mutable_update();
  update.set_max_parallel(1);
  update.set_min_healthy_time_ns(Seconds(10).nanoseconds());
  if (type == jobs::JOB_TYPE_SYSTEM) return group;
  *group.mutable_migrate() = update;
  update.set_healthy_deadline_ns(5 * kMinuteNs);
  update.set_progress_deadline_ns(10 * kMinuteNs);
  return group;
}

}  // namespace jaco::sim
