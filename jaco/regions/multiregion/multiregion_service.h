// The service for multiregion jobs. See docs/manual/jobs/multiregion.md.

#ifndef JACO_REGIONS_MULTIREGION_MULTIREGION_SERVICE_H_
#define JACO_REGIONS_MULTIREGION_MULTIREGION_SERVICE_H_

#include "jaco/jobs/service/multiregion_jobs.h"
#include "jaco/regions/multiregion/job_copies.h"
#include "jaco/regions/multiregion/rollout_coordinator.h"
#include "jaco/regions/multiregion/submission.h"

namespace jaco::regions {

class MultiregionService final : public jobs::MultiregionJobs {
 public:
  // The pointers must outlive this object.
  MultiregionService(server::NodeHandle* node, RegionCalls* calls,
                     jobs::Jobs* jobs, const server::Tokens* tokens,
                     server::AccessOptions access)
      : node_(node),
        calls_(calls),
        copies_(node, calls, jobs, tokens, access),
        coordinator_(node, calls) {}

  void Register(const server::Caller& caller, jobs::JobRegister request,
                server::Reply<Result> reply) override;
  void Stop(const server::Caller& caller, jobs::JobStop request,
            server::Reply<Result> reply) override;

 private:
  SubmissionContext ContextFor(const server::Caller& caller);

  server::NodeHandle* const node_;
  RegionCalls* const calls_;
  JobCopies copies_;
  RolloutCoordinator coordinator_;
};

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_MULTIREGION_SERVICE_H_
