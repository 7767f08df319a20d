// The state of a version's rollout in one group. The scheduler and the state
// machine share this code.

#ifndef JACO_JOBS_STATE_ROLLOUT_H_
#define JACO_JOBS_STATE_ROLLOUT_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// An instance is valid only until the tables change.
class Rollout {
 public:
  // `version` must be the current version and contain the group.
  Rollout(const JobTables& tables, const JobVersion& version,
          const std::string& group);

  // Returns the deployment if it is active and includes this group, or else
  // null.
  const Deployment* active() const { return active_; }
  // Returns true if the deployment is paused, has failed or awaits promotion,
  // or if the group waits for its dependencies. No allocation is replaced for
  // the update during that time.
  bool is_held_back() const { return held_back_ || waits_; }
  bool waits() const { return waits_; }
  // Returns true if the version of a multiregion job has not had its turn in
  // this region. Live allocations are then not even updated in place or
  // stopped.
  bool is_frozen() const { return frozen_; }
  // Returns the number of canaries that should run.
  uint32_t canaries() const { return canaries_; }
  bool is_promoted() const { return promoted_; }
  // Returns the version that is used instead of the current one, or null.
  const JobVersion* fallback() const { return fallback_; }

  // Returns the version for a new allocation in `slot`, or null if the slot
  // should stay empty. `newest` is the slot's newest allocation and may be
  // null.
  const JobVersion* VersionFor(uint32_t slot, const Allocation* newest) const;

 private:
  const JobVersion& version_;
  const Deployment* active_ = nullptr;
  const JobVersion* fallback_ = nullptr;
  uint32_t fallback_count_ = 0;
  uint32_t canaries_ = 0;
  bool held_back_ = false;
  bool promoted_ = false;
  bool waits_ = false;
  bool frozen_ = false;
};

// Returns true if an allocation that the deployment marked healthy is no longer
// healthy and has no replacement. Scans all allocations of the job.
bool HasRegressed(const JobTables& tables, const Deployment& deployment,
                  const GroupDeployment& stage);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_ROLLOUT_H_
