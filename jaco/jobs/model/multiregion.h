// Derives each region's copy of a job with a `multiregion` block.

#ifndef JACO_JOBS_MODEL_MULTIREGION_H_
#define JACO_JOBS_MODEL_MULTIREGION_H_

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

inline constexpr int kJobRegionsMax = 32;

// Returns the job's block for the region, or null if it has none.
const Multiregion::Region* FindRegion(const Job& job, absl::string_view name);

// Returns true if a submitted job is for all the regions in its block. A job
// that also names its own region is a copy that a client has read back.
inline bool IsForAllRegions(const Job& job) {
  return job.has_multiregion() && job.region().empty();
}

// Returns the job with the count, datacenters, node pool and meta of `region`.
Job CopyForRegion(const Job& job, const Multiregion::Region& region);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_MULTIREGION_H_
