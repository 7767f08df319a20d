#include "jaco/jobs/state/rollout.h"

#include <algorithm>

#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

Rollout::Rollout(const JobTables& tables, const JobVersion& version,
                 const std::string& group)
    : version_(version) {
  const Deployment* deployment = tables.FindDeployment(version);
  const GroupDeployment* stage =
      deployment == nullptr ? nullptr : FindGroup(*deployment, group);
  if (stage == nullptr) return;
  if (IsActive(*deployment)) active_ = deployment;
  if (active_ != nullptr && AwaitsPromotion(*stage)) {
    canaries_ = stage->desired_canaries();
  }
  promoted_ = stage->promoted();
  held_back_ = AwaitsPromotion(*stage) ||
               deployment->status() == DEPLOYMENT_STATUS_PAUSED ||
               deployment->status() == DEPLOYMENT_STATUS_FAILED;
  if (held_back_) fallback_ = tables.FindVersion(stage->fallback_index());
  if (fallback_ != nullptr) {
    fallback_count_ = FindGroup(fallback_->job(), group)->count();
  }
}

const JobVersion* Rollout::VersionFor(uint32_t slot,
                                      const Allocation* newest) const {
  if (fallback_ == nullptr) return &version_;
  if (newest == nullptr) return slot < fallback_count_ ? fallback_ : nullptr;
  return newest->version_index() == version_.index() ? &version_ : fallback_;
}

bool HasRegressed(const JobTables& tables, const Deployment& deployment,
                  const GroupDeployment& stage) {
  const auto all = tables.AllocationsOf(deployment.job_id());
  return std::any_of(all.begin(), all.end(), [&](const Allocation* one) {
    return one->verdict() == VERDICT_HEALTHY &&
           (IsLive(*one) ? !one->healthy()
                         : one->status() == CLIENT_STATUS_FAILED) &&
           one->stop() == STOP_REASON_NONE && one->next_id().empty() &&
           one->deployment_id() == deployment.id() &&
           one->group() == stage.name();
  });
}

}  // namespace jaco::jobs
