// Predicts what the scheduler must do for each allocation name of a group.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_SLOT_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_SLOT_MODEL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// One allocation name. Canaries have their own slots, and so does each node for
// a system job.
struct GroupSlot {
  enum Need {
    kNothing,
    kKeep,
    kUpdateInPlace,
    kOutdated,  // It must be replaced, but not yet.
    kPlace,
    kGivenUp,  // It has failed and has no reschedule attempts left.
  };

  uint32_t index = 0;
  bool canary = false;
  const jobs::Host* only = nullptr;              // The node, for a system job.
  std::vector<const jobs::Allocation*> history;  // Oldest first.

  jobs::StopReason stop = jobs::STOP_REASON_NONE;
  Need need = kNothing;
  bool done = false;  // True if the current version has succeeded here.
  // The remaining fields describe the new allocation of kPlace.
  jobs::Cause cause = jobs::CAUSE_MISSING;
  const jobs::JobVersion* version = nullptr;
  Duration delay;
  bool paced = false;  // True if max_parallel applies.

  const jobs::Allocation* newest() const {
    return history.empty() ? nullptr : history.back();
  }
};

// Returns the slots in order. Ignores distinct_hosts and distinct_property.
std::vector<GroupSlot> PredictSlots(const jobs::JobTables& tables,
                                    const jobs::JobVersion& version,
                                    const jobs::Group& group,
                                    bool force_reschedule);

// Returns true if the change to the group cannot be applied in place.
bool IsDestructiveChange(const jobs::Job& before, const jobs::Job& after,
                         const std::string& group);

// Sets which earlier successes count for `next`. `before` may be null.
void PredictUnchangedSince(const jobs::JobVersion* before,
                           jobs::JobVersion& next);

// Returns the delay before `failed` is replaced, or nullopt if it has no
// attempts left.
std::optional<Duration> PredictRescheduleDelay(
    const jobs::ReschedulePolicy& policy, const jobs::Allocation& failed);

// Returns true if the node has an unfinished allocation.
bool HasUnfinishedAllocations(const jobs::JobTables& tables,
                              const jobs::Host& host, bool ignore_system_jobs);

jobs::JobStatus PredictJobStatus(const jobs::JobTables& tables,
                                 const std::string& id);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_SLOT_MODEL_H_
