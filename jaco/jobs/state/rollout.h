// The way of a version through one group. The scheduler and the state machine
// ask the same code.

#ifndef JACO_JOBS_STATE_ROLLOUT_H_
#define JACO_JOBS_STATE_ROLLOUT_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// A rollout lives until the tables change.
class Rollout {
 public:
  // `version` is in force, and has the group.
  Rollout(const JobTables& tables, const JobVersion& version,
          const std::string& group);

  // The deployment is null unless it is under way, and about this group.
  const Deployment* active() const { return active_; }
  // No allocation is replaced for the sake of the version while this is true:
  // it awaits its promotion, is paused, or has failed.
  bool is_held_back() const { return held_back_; }
  // The number of seats for canaries.
  uint32_t canaries() const { return canaries_; }
  bool is_promoted() const { return promoted_; }
  // The version is null unless it stands in for the one in force.
  const JobVersion* fallback() const { return fallback_; }

  // The version that a new allocation gets in a slot, whose newest allocation
  // may be null. The result is null while the slot stays empty.
  const JobVersion* VersionFor(uint32_t slot, const Allocation* newest) const;

 private:
  const JobVersion& version_;
  const Deployment* active_ = nullptr;
  const JobVersion* fallback_ = nullptr;
  uint32_t fallback_count_ = 0;
  uint32_t canaries_ = 0;
  bool held_back_ = false;
  bool promoted_ = false;
};

// Whether a copy that the deployment has found healthy is so no longer, and has
// no successor. This looks at all allocations of the job.
bool HasRelapse(const JobTables& tables, const Deployment& deployment,
                const GroupDeployment& stage);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_ROLLOUT_H_
