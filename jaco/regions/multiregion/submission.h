// Carries out one request to register or stop a job in several regions.

#ifndef JACO_REGIONS_MULTIREGION_SUBMISSION_H_
#define JACO_REGIONS_MULTIREGION_SUBMISSION_H_

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "jaco/jobs/service/multiregion_jobs.h"
#include "jaco/regions/multiregion/multiregion.pb.h"

namespace jaco::regions {

// How a submission reaches the regions.
struct SubmissionContext {
  std::string own_region;
  std::set<std::string> members;  // The other regions of the federation.
  // See JobCopies::Change. `is_optional` asks for a short timeout.
  std::function<void(const std::string& region, CopyCall call, bool is_optional,
                     server::Reply<CopyResult> reply)>
      change;
};

using SubmissionReply = server::Reply<jobs::MultiregionJobs::Result>;

// See MultiregionJobs. `rollout_id` must be random and not 0.
void RegisterEverywhere(SubmissionContext context, jobs::JobRegister request,
                        uint64_t rollout_id, SubmissionReply reply);
void StopEverywhere(const SubmissionContext& context, jobs::JobStop request,
                    SubmissionReply reply);

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_SUBMISSION_H_
