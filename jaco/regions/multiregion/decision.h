// Decides the next step of one region's deployment of a multiregion job.
//
// A view of another region may be arbitrarily old. That is safe because a
// deployment only moves forward: once it is blocked, successful, failed or
// cancelled, it never runs again.

#ifndef JACO_REGIONS_MULTIREGION_DECISION_H_
#define JACO_REGIONS_MULTIREGION_DECISION_H_

#include <optional>

#include "absl/types/span.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/regions/multiregion/multiregion.pb.h"

namespace jaco::regions {

// What one region knows about another region's part in a rollout.
struct PeerView {
  enum class Kind {
    kUnknown,      // It has not been asked yet.
    kUnreachable,  // It did not respond to the last call.
    kBehind,       // It does not have the rollout.
    kSame,
    kNewer,            // It has a rollout that replaces this one.
    kNewerWithoutThis  // Likewise, and that rollout omits this region.
  };
  Kind kind = Kind::kUnknown;
  jobs::DeploymentStatus status = jobs::DEPLOYMENT_STATUS_PENDING;  // If kSame.
};

// Returns what this region tells the others about a job.
Progress ProgressOfJob(const jobs::JobTables& tables,
                       const std::string& job_id);

// Returns what another region's `progress` means for the rollout `own` of the
// region `own_name`.
PeerView ViewOfPeer(const jobs::RegionRollout& own, const std::string& own_name,
                    const Progress& progress);

// Returns the step that an active deployment of `job` should take, or nullopt
// if it stays as it is. `views` has an entry for each region of the job, in
// order; that of the job's own region is ignored.
std::optional<jobs::RegionStep> NextRegionStep(
    const jobs::Job& job, const jobs::Deployment& deployment,
    absl::Span<const PeerView> views);

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_DECISION_H_
