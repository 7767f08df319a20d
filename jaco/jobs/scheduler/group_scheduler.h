// The scheduler's work on one group. Only its own files include this.

#ifndef JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
#define JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_

#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/forecast.h"
#include "jaco/jobs/scheduler/placer.h"
#include "jaco/jobs/scheduler/scheduler.h"

namespace jaco::jobs {

// A plan that is being made.
struct Draft {
  // The result is false, and the plan says `more`, when the round is full.
  bool HasRoom();
  void Stop(const Allocation& allocation, StopReason reason);
  void AddUnplaced(Unplaced unplaced);

  Round* round = nullptr;
  Occasion occasion;
  bool paced = true;  // by max_parallel
  JobUse use = {};
  Plan plan = {};
  size_t unplaced_bytes = 0;
};

// Adds to the draft what the group at this position in the job needs.
GroupForecast ScheduleGroup(const JobVersion& version, int position,
                            Draft& draft);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
