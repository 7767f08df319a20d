// Schedules one task group. Only the scheduler includes this header.

#ifndef JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
#define JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/dry_run_result.h"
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

// Adds to `builder` the changes needed by the job's group at index `position`.
// Returns the number of allocations for each kind of change.
GroupDryRunResult ScheduleGroup(const JobVersion& version, int position,
                                PlanBuilder& builder);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_GROUP_SCHEDULER_H_
