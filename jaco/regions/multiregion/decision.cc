#include "jaco/regions/multiregion/decision.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::regions {
namespace {

using jobs::RegionStep;
using ViewKind = PeerView::Kind;

bool HasStatus(const PeerView& view, jobs::DeploymentStatus status) {
  return view.kind == ViewKind::kSame && view.status == status;
}
bool PeerHasFailed(const PeerView& view) {
  return HasStatus(view, jobs::DEPLOYMENT_STATUS_FAILED);
}
bool PeerWasCancelled(const PeerView& view) {
  return HasStatus(view, jobs::DEPLOYMENT_STATUS_CANCELLED);
}
bool PeerGaveUp(const PeerView& view) {
  return PeerHasFailed(view) || PeerWasCancelled(view);
}
bool PeerIsUnfinished(const PeerView& view) {
  return !PeerGaveUp(view) &&
         !HasStatus(view, jobs::DEPLOYMENT_STATUS_BLOCKED) &&
         !HasStatus(view, jobs::DEPLOYMENT_STATUS_SUCCESSFUL);
}

using RegionNames = std::vector<std::string>;

RegionStep MakeStep(RegionStep::Action action, absl::string_view words = "",
                    const RegionNames& names = {}) {
  RegionStep step;
  step.set_action(action);
  step.set_note(absl::StrCat(words, absl::StrJoin(names, ", ")));
  return step;
}

RegionStep MakeStuckStep(absl::string_view words, const RegionNames& names) {
  RegionStep step = MakeStep(RegionStep::ACTION_WAIT, words, names);
  step.set_is_stuck(true);
  return step;
}

class StepChooser {
 public:
  StepChooser(const jobs::Job& job, const jobs::Deployment& deployment,
              absl::Span<const PeerView> views)
      : job_(job), deployment_(deployment), views_(views) {}

  std::optional<RegionStep> Choose() const {
    if (auto step = YieldToNewer()) return step;
    if (auto step = FollowFailure()) return step;
    if (const auto names = OfKind(ViewKind::kUnreachable); !names.empty())
      return MakeStuckStep("there is no response from region ", names);
    if (!OfKind(ViewKind::kUnknown).empty()) return std::nullopt;
    if (const auto names = OfKind(ViewKind::kBehind); !names.empty())
      return MakeStuckStep("this version is missing in region ", names);
    if (deployment_.status() == jobs::DEPLOYMENT_STATUS_PENDING)
      return StartIfDue();
    if (deployment_.status() == jobs::DEPLOYMENT_STATUS_BLOCKED)
      return SucceedIfDue();
    return MakeStep(RegionStep::ACTION_WAIT);
  }

 private:
  enum class Scope { kEarlier, kAll };

  // Returns the other regions whose views match.
  RegionNames Peers(Scope scope,
                    absl::FunctionRef<bool(const PeerView&)> matches) const {
    RegionNames names;
    size_t position = 0;
    for (const auto& region : job_.multiregion().regions()) {
      const PeerView& view = views_[position++];
      if (region.name() == job_.region()) {
        if (scope == Scope::kEarlier) break;
      } else if (matches(view)) {
        names.push_back(region.name());
      }
    }
    return names;
  }

  RegionNames OfKind(ViewKind kind) const {
    return Peers(Scope::kAll,
                 [kind](const PeerView& view) { return view.kind == kind; });
  }

  // The newer submission normally stops the job in a region that it omits. It
  // may have missed this region if the two submissions overlapped.
  std::optional<RegionStep> YieldToNewer() const {
    RegionNames names = OfKind(ViewKind::kNewerWithoutThis);
    const bool stops = !names.empty() && deployment_.regional().started();
    if (names.empty()) names = OfKind(ViewKind::kNewer);
    if (names.empty()) return std::nullopt;
    return MakeStep(
        stops ? RegionStep::ACTION_STOP_JOB : RegionStep::ACTION_CANCEL,
        "a newer version was submitted to region ", names);
  }

  // A cancellation spreads like a failure, but reverts nothing.
  std::optional<RegionStep> FollowFailure() const {
    const auto rule = job_.multiregion().on_failure();
    if (rule == jobs::Multiregion::ON_FAILURE_FAIL_LOCAL) return std::nullopt;
    const Scope scope = rule == jobs::Multiregion::ON_FAILURE_FAIL_ALL
                            ? Scope::kAll
                            : Scope::kEarlier;
    if (const auto names = Peers(scope, PeerHasFailed); !names.empty())
      return MakeStep(RegionStep::ACTION_FAIL, "of a failure in region ",
                      names);
    if (const auto names = Peers(scope, PeerWasCancelled); !names.empty()) {
      return MakeStep(RegionStep::ACTION_CANCEL,
                      "the deployment was cancelled in region ", names);
    }
    return std::nullopt;
  }

  // Of the regions that run at any moment, the last one in the list has counted
  // all the others here, so there are at most max_parallel.
  RegionStep StartIfDue() const {
    const RegionNames ahead = Peers(Scope::kEarlier, PeerIsUnfinished);
    const uint32_t limit = job_.multiregion().max_parallel();
    if (limit == 0 || ahead.size() < limit)
      return MakeStep(RegionStep::ACTION_START);
    return MakeStep(RegionStep::ACTION_WAIT, "its turn comes after ", ahead);
  }

  RegionStep SucceedIfDue() const {
    if (const auto names = Peers(Scope::kAll, PeerGaveUp); !names.empty())
      return MakeStuckStep("it did not succeed in region ", names);
    if (const auto names = Peers(Scope::kAll, PeerIsUnfinished); !names.empty())
      return MakeStep(RegionStep::ACTION_WAIT, "not finished in ", names);
    return MakeStep(RegionStep::ACTION_SUCCEED);
  }

  const jobs::Job& job_;
  const jobs::Deployment& deployment_;
  const absl::Span<const PeerView> views_;
};

}  // namespace

Progress ProgressOfJob(const jobs::JobTables& tables,
                       const std::string& job_id) {
  Progress progress;
  const jobs::JobRecord* const job = tables.FindJob(job_id);
  if (job == nullptr || !job->has_rollout()) return progress;
  *progress.mutable_rollout() = job->rollout();
  const auto& deployments = tables.IndexOfJob(job_id).deployments;
  const auto found = deployments.find(job->rollout().version_index());
  progress.set_status(found == deployments.end()
                          ? jobs::DEPLOYMENT_STATUS_SUCCESSFUL
                          : found->second->status());
  return progress;
}

// Two overlapping submissions can have the same serial number. Neither can then
// reach all its regions, so each counts as newer than the other.
PeerView ViewOfPeer(const jobs::RegionRollout& own, const std::string& own_name,
                    const Progress& progress) {
  const jobs::RegionRollout& other = progress.rollout();
  if (other.id() == own.id()) return {ViewKind::kSame, progress.status()};
  if (other.serial() < own.serial()) return {ViewKind::kBehind};
  const bool is_listed = std::ranges::count(other.regions(), own_name) > 0;
  return {is_listed ? ViewKind::kNewer : ViewKind::kNewerWithoutThis};
}

std::optional<RegionStep> NextRegionStep(const jobs::Job& job,
                                         const jobs::Deployment& deployment,
                                         absl::Span<const PeerView> views) {
  std::optional<RegionStep> step = StepChooser(job, deployment, views).Choose();
  if (!step || (step->action() == RegionStep::ACTION_WAIT &&
                step->note() == deployment.regional().note()))
    return std::nullopt;
  step->set_deployment_id(deployment.id());
  step->set_status(deployment.status());
  return step;
}

}  // namespace jaco::regions
