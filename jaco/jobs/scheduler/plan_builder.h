#ifndef JACO_JOBS_SCHEDULER_PLAN_BUILDER_H_
#define JACO_JOBS_SCHEDULER_PLAN_BUILDER_H_

#include <cstddef>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/scheduler/placer.h"
#include "jaco/jobs/scheduler/scheduler.h"

namespace jaco::jobs {

// A plan under construction.
struct PlanBuilder {
  // Returns true if the round can take more changes. Otherwise sets `more` in
  // the plan and returns false.
  bool HasRoom();
  void Stop(const Allocation& allocation, StopReason reason);
  void AddUnplaced(Unplaced unplaced);

  Round* round = nullptr;
  ScheduleOptions occasion;
  bool paced = true;          // True if max_parallel applies.
  bool has_patterns = false;  // See Placement.matched_index.
  JobUse use = {};
  Plan plan = {};
  size_t unplaced_bytes = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PLAN_BUILDER_H_
