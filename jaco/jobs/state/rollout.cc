#include "jaco/jobs/state/rollout.h"

#include <algorithm>

#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

const WaitingGroup* FindWait(const JobTables& tables, const JobVersion& version,
                             const std::string& group) {
  const std::string& id = version.job().id();
  // The version of a dry run is not registered.
  if (!tables.index().waiting.contains(id) ||
      tables.FindCurrent(id)->index() != version.index()) {
    return nullptr;
  }
  for (const WaitingGroup& wait : tables.FindJob(id)->waiting()) {
    if (wait.name() == group) return &wait;
  }
  return nullptr;
}

}  // namespace

Rollout::Rollout(const JobTables& tables, const JobVersion& version,
                 const std::string& group)
    : version_(version) {
  const auto fall_back_to = [&](uint64_t index) {
    if (index == 0) return;
    fallback_ = tables.FindVersion(index);
    if (fallback_ == nullptr) return;
    fallback_count_ = FindGroup(fallback_->job(), group)->count();
  };
  if (const WaitingGroup* wait = FindWait(tables, version, group)) {
    waits_ = true;
    fall_back_to(wait->fallback_index());
  }
  const Deployment* deployment = tables.FindDeployment(version);
  if (deployment != nullptr && IsUnstarted(*deployment)) {
    frozen_ = held_back_ = true;
    for (const WaitingGroup& one : deployment->regional().fallbacks()) {
      if (one.name() == group) fall_back_to(one.fallback_index());
    }
    return;
  }
  const GroupDeployment* stage =
      deployment == nullptr ? nullptr : FindGroup(*deployment, group);
  if (stage == nullptr) return;
  if (IsActive(*deployment)) active_ = deployment;
  if (active_ != nullptr && AwaitsPromotion(*stage) && !waits_) {
    canaries_ = stage->desired_canaries();
  }
  promoted_ = stage->promoted();
  held_back_ = AwaitsPromotion(*stage) ||
               deployment->status() == DEPLOYMENT_STATUS_PAUSED ||
               deployment->status() == DEPLOYMENT_STATUS_FAILED ||
               (deployment->has_regional() &&
                deployment->status() == DEPLOYMENT_STATUS_CANCELLED);
  if (is_held_back()) fall_back_to(stage->fallback_index());
}

const JobVersion* Rollout::VersionFor(uint32_t slot,
                                      const Allocation* newest) const {
  if (fallback_ == nullptr) return waits_ || frozen_ ? nullptr : &version_;
  if (newest == nullptr) return slot < fallback_count_ ? fallback_ : nullptr;
  return newest->version_index() == version_.index() ? &version_ : fallback_;
}

bool HasRegressed(const JobTables& tables, const Deployment& deployment,
                  const GroupDeployment& stage) {
  const auto all = tables.AllocationsOf(deployment.job_id());
  return std::any_of(all.begin(), all.end(), [&](const Allocation* one) {
    return one->verdict() == VERDICT_HEALTHY && !one->node_down() &&
           (IsLive(*one) ? !one->healthy()
                         : one->status() == CLIENT_STATUS_FAILED) &&
           one->stop() == STOP_REASON_NONE && one->next_id().empty() &&
           one->deployment_id() == deployment.id() &&
           one->group() == stage.name();
  });
}

}  // namespace jaco::jobs
