// The allocations that one group has to have once the faults have ended.

#ifndef JACO_SIM_JOBS_GROUP_GOAL_H_
#define JACO_SIM_JOBS_GROUP_GOAL_H_

#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

struct GroupVerdict {
  std::string unmet = {};   // empty: the group is as it should be
  bool lacks_room = false;  // it has a true reason to be blocked
  bool may_block = false;   // no host meets its demands, and it is on every one
};

// Whether the host meets the constraints and datacenters of a drawn job.
bool Meets(const jobs::Job& job, const jobs::Group& group,
           const jobs::Host& host);

// Every allocation is healthy or has ended by then.
GroupVerdict JudgeGroup(const jobs::JobTables& tables,
                        const jobs::JobVersion& version,
                        const jobs::Group& group);

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_GROUP_GOAL_H_
