#include "jaco/sim/cluster/jobs/deployment_rules.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/mesh/address_rules.h"
#include "jaco/sim/cluster/jobs/mesh/start_order.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;
using jobs::Deployment;
using jobs::GroupDeployment;

// Returns the number of the group's live allocations that the deployment has
// marked healthy and that are still healthy, plus its completed slots.
uint32_t CountHealthy(const jobs::JobTables& tables,
                      const Deployment& deployment,
                      const GroupDeployment& stage, bool canaries) {
  const jobs::JobVersion& version =
      *tables.FindVersion(deployment.version_index());
  std::set<uint32_t> completed;
  uint32_t count = 0;
  for (const auto& [id, one] : tables.allocations()) {
    const bool counts = one.deployment_id() == deployment.id() &&
                        one.group() == stage.name() && jobs::IsLive(one) &&
                        one.canary() == canaries &&
                        one.verdict() == jobs::VERDICT_HEALTHY && one.healthy();
    count += counts ? 1 : 0;
    if (one.job_id() == deployment.job_id() && one.group() == stage.name() &&
        one.canary() == canaries && SucceededFor(one, version))
      completed.insert(one.slot());
  }
  return count + static_cast<uint32_t>(completed.size());
}

// Returns the job's newest stable version from before the deployment, or null.
// A version that stops the job is not one to revert to.
const jobs::JobVersion* StableBefore(const jobs::JobTables& tables,
                                     const Deployment& deployment) {
  const jobs::JobVersion* stable = nullptr;
  for (const uint64_t index : tables.FindJob(deployment.job_id())->versions()) {
    const jobs::JobVersion* version = tables.FindVersion(index);
    if (index < deployment.version_index() && version->stable() &&
        !version->stop())
      stable = version;
  }
  return stable;
}

// Returns true if a client could have submitted `version` only to remove
// services from `before`.
bool OnlyRemovesServices(const jobs::JobVersion& before,
                         const jobs::JobVersion& version) {
  for (const jobs::Group& group : version.job().groups()) {
    if (jobs::FindGroup(before.job(), group.name()) == nullptr ||
        jobs::NeedsReplacing(before.job(), version.job(), group.name()))
      return false;
  }
  return version.submission().source().empty();
}

// Returns a stack without the services that the user has taken down since, or
// an empty job if none is left or the stored versions do not tell. Each service
// of a simulated stack has its own group.
jobs::Job WithLaterRemovals(const jobs::JobTables& tables,
                            const jobs::JobVersion& stable) {
  std::set<std::string> down, unknown;
  const jobs::JobVersion* before = &stable;
  for (const uint64_t index : tables.FindJob(stable.job().id())->versions()) {
    if (index <= stable.index()) continue;
    const jobs::JobVersion& version = *tables.FindVersion(index);
    for (const jobs::Group& group : stable.job().groups()) {
      const std::string& name = group.name();
      if (jobs::FindGroup(version.job(), name) != nullptr) {
        down.erase(name);
        unknown.erase(name);
      } else if (version.number() != before->number() + 1) {
        unknown.insert(name);
      } else if (jobs::FindGroup(before->job(), name) != nullptr &&
                 OnlyRemovesServices(*before, version)) {
        down.insert(name);
      }
    }
    before = &version;
  }
  jobs::Job job = stable.job();
  job.clear_groups();
  for (const jobs::Group& group : stable.job().groups()) {
    if (down.contains(group.name())) continue;
    jobs::Group& kept = *job.add_groups() = group;
    kept.clear_dependencies();
    for (const jobs::Dependency& one : group.dependencies()) {
      if (!down.contains(one.group())) *kept.add_dependencies() = one;
    }
  }
  return unknown.empty() && !job.groups().empty() ? job : jobs::Job();
}

// Returns `stable` with the stops and starts that the user has made since, or
// an empty job if a user could not submit that.
jobs::Job WithLaterStops(const jobs::JobTables& tables, const jobs::Job& stable,
                         const jobs::Job& failed) {
  jobs::JobRegister request;
  jobs::Job& job = *request.mutable_job() = stable;
  for (jobs::Group& group : *job.mutable_groups()) {
    const jobs::Group* later = jobs::FindGroup(failed, group.name());
    if (later == nullptr || !jobs::IsContainer(group.tasks(0))) continue;
    if (jobs::IsStopped(*later)) jobs::MarkStopped(group);
    if (later->count() > 0 && jobs::IsStopped(group)) jobs::MarkStarted(group);
  }
  const bool is_valid =
      job.SerializeAsString() == stable.SerializeAsString() ||
      jobs::CheckRegister(tables, request, kFeatureLevel).ok();
  return is_valid ? job : jobs::Job();
}

}  // namespace

const GroupDeployment* HeldBack(const jobs::JobTables& tables,
                                const jobs::JobVersion& version,
                                const std::string& group) {
  const Deployment* deployment = tables.FindDeployment(version);
  const GroupDeployment* stage =
      deployment == nullptr ? nullptr : jobs::FindGroup(*deployment, group);
  if (stage == nullptr) return nullptr;
  const bool spreads =
      deployment->status() == jobs::DEPLOYMENT_STATUS_SUCCESSFUL ||
      (deployment->status() == jobs::DEPLOYMENT_STATUS_RUNNING &&
       (stage->desired_canaries() == 0 || stage->promoted()));
  return spreads && RecordedWait(tables, version.job().id(), group) == nullptr
             ? nullptr
             : stage;
}

const jobs::JobVersion* FallbackOf(const jobs::JobTables& tables,
                                   const jobs::JobVersion& version,
                                   const std::string& group) {
  const GroupDeployment* stage = HeldBack(tables, version, group);
  if (stage != nullptr && stage->fallback_index() != 0)
    return tables.FindVersion(stage->fallback_index());
  const auto* wait = RecordedWait(tables, version.job().id(), group);
  return wait == nullptr ? nullptr : tables.FindVersion(wait->fallback_index());
}

void DeploymentRules::Fail(absl::string_view invariant,
                           const Deployment& deployment,
                           absl::string_view what) {
  findings_.Report(invariant,
                   absl::StrCat("the deployment of ", deployment.job_id(),
                                ", version ", deployment.version_number(), " (",
                                deployment.id(), "), ", what));
}

void DeploymentRules::OnEntry(const jobs::JobTables& tables, uint64_t index,
                              absl::Span<const JobRowChange> changes,
                              uint32_t feature_level) {
  feature_level_ = feature_level;
  for (const JobRowChange& change : changes) {
    if (change.adds()) {
      if (const auto* placed = change.After<Allocation>())
        OnPlaced(tables, *placed);
    }
    const auto before = change.Before<Deployment>();
    const auto* after = change.After<Deployment>();
    if (before && after) OnChanged(tables, index, *before, *after);
    if (before && !after && jobs::IsActive(*before)) {
      Fail("job_garbage", *before, "was garbage-collected while active");
    }
  }
  for (const auto& [id, deployment] : tables.deployments()) {
    if (!jobs::IsActive(deployment)) continue;
    const jobs::JobVersion* current = tables.FindCurrent(deployment.job_id());
    if (current == nullptr || current->index() != deployment.version_index()) {
      Fail("job_deployment", deployment,
           "is active, but its version is not the current one");
    } else {
      const jobs::JobVersion* stable = StableBefore(tables, deployment);
      jobs::JobVersion& target = revert_targets_[id];
      if (stable == nullptr) {
        target.Clear();
      } else if (stable->index() != target.index()) {
        target = *stable;
      }
      if (jobs::FindValue(target.job().meta(), jobs::kComposeMeta) != nullptr) {
        stack_targets_[id] = WithLaterRemovals(tables, target);
      } else {
        stack_targets_.erase(id);
      }
    }
  }
}

void DeploymentRules::OnPlaced(const jobs::JobTables& tables,
                               const Allocation& placed) {
  const jobs::JobVersion* current = tables.FindCurrent(placed.job_id());
  if (current == nullptr || jobs::IsServiceCanary(placed)) return;
  const GroupDeployment* stage = HeldBack(tables, *current, placed.group());
  if (stage == nullptr) return;
  if (placed.canary()) {
    const auto all = tables.AllocationsOf(placed.job_id());
    const auto count = std::ranges::count_if(all, [&](const Allocation* one) {
      return one->canary() && jobs::IsLive(*one) &&
             one->group() == placed.group() &&
             one->version_index() == placed.version_index();
    });
    if (count <= stage->desired_canaries()) return;
  }
  const Allocation* previous = tables.FindAllocation(placed.previous_id());
  const bool gains_a_slot =
      placed.version_index() == current->index() &&
      stage->fallback_index() != 0 &&
      (previous == nullptr || previous->version_index() != current->index());
  if (placed.cause() == jobs::CAUSE_UPDATE || gains_a_slot) {
    Fail("job_canary", *tables.FindDeployment(*current),
         absl::StrCat("is held back but placed ", jobs::NameOf(placed)));
  }
}

void DeploymentRules::OnChanged(const jobs::JobTables& tables, uint64_t index,
                                const Deployment& before,
                                const Deployment& after) {
  if (!jobs::IsActive(before))
    return Fail("job_deployment", after, "changed after it finished");
  if (after.status() == jobs::DEPLOYMENT_STATUS_FAILED)
    OnFailed(tables, index, before, after);
  for (int i = 0; i < after.groups_size(); ++i) {
    const GroupDeployment& stage = after.groups(i);
    if (stage.promoted() && !before.groups(i).promoted() &&
        CountHealthy(tables, after, stage, true) < stage.desired_canaries()) {
      Fail("job_canary", after,
           "was promoted before its canaries were healthy");
    }
    if (after.status() == jobs::DEPLOYMENT_STATUS_SUCCESSFUL &&
        (CountHealthy(tables, after, stage, false) < stage.desired_total() ||
         (stage.desired_canaries() > 0 && !stage.promoted()))) {
      Fail("job_deployment", after,
           "succeeded before its allocations were healthy");
    }
  }
}

void DeploymentRules::OnFailed(const jobs::JobTables& tables, uint64_t index,
                               const Deployment& before,
                               const Deployment& after) {
  const auto any = [&before](auto predicate) {
    return std::any_of(before.groups().begin(), before.groups().end(),
                       predicate);
  };
  if (absl::StartsWith(after.description(), "Failed due") &&
      before.status() == jobs::DEPLOYMENT_STATUS_PAUSED) {
    Fail("job_deployment", after, "has failed while it was paused");
  }
  if (clocks_are_right_ &&
      absl::StrContains(after.description(), "progress deadline") &&
      !any([&after](const GroupDeployment& stage) {
        return !stage.waits() &&
               after.modify_unix_ms() - stage.progress_unix_ms() +
                       kClocksDifferMs >=
                   Nanoseconds(stage.update().progress_deadline_ns())
                       .milliseconds();
      })) {
    Fail("job_deployment", after, "has failed before its deadline");
  }
  const jobs::JobVersion& current = *tables.FindCurrent(after.job_id());
  const jobs::JobVersion* failed = tables.FindVersion(after.version_index());
  const jobs::Job& stable = feature_level_ >= jobs::kDataSafetyLevel &&
                                    stack_targets_.contains(after.id())
                                ? stack_targets_[after.id()]
                                : revert_targets_[after.id()].job();
  const jobs::Job target = WithLaterStops(tables, stable, failed->job());
  const bool is_due =
      !target.id().empty() && !IsPublishedByAnother(tables, target) &&
      target.SerializeAsString() != failed->job().SerializeAsString() &&
      any([](const GroupDeployment& stage) {
        return stage.update().auto_revert();
      });
  if (is_due != (current.index() == index) ||
      (is_due &&
       current.job().SerializeAsString() != target.SerializeAsString())) {
    Fail("job_revert", after,
         is_due ? "did not revert to the stable version"
                : "reverted when it should not have");
  }
}

}  // namespace jaco::sim
