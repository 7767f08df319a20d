#include <cstdint>
#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/jobs/models/job_entry.h"
#include "jaco/sim/jobs/models/object_models.h"
#include "jaco/sim/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// Returns the fields that the model predicts.
jobs::Deployment ModelledPartOf(const jobs::Deployment& deployment) {
  jobs::Deployment part;
  part.set_status(deployment.status());
  if (IsInProgress(&deployment)) *part.mutable_groups() = deployment.groups();
  return part;
}

void RestartProgressTimer(const JobEntry& entry, jobs::GroupDeployment& group) {
  group.set_progress_index(entry.index);
  group.set_progress_unix_ms(entry.unix_ms);
}

std::string NodeRequirementsOf(const jobs::Job& job, const std::string& name) {
  std::string text = absl::StrJoin(job.datacenters(), ",");
  const auto add = [&text](const auto& owner) {
    for (const jobs::Constraint& one : owner.constraints())
      text += one.SerializeAsString();
  };
  const jobs::Group& group = *jobs::FindGroup(job, name);
  add(job);
  add(group);
  for (const jobs::Task& task : group.tasks()) add(task);
  return text;
}

void PredictCanariesAndFallback(const JobEntry& entry,
                                const jobs::JobVersion& version,
                                jobs::GroupDeployment& group) {
  const jobs::Job& job = version.job();
  const auto may_replace = [&](uint64_t index) {
    const jobs::Job& old = entry.before.FindVersion(index)->job();
    return IsDestructiveChange(old, job, group.name()) ||
           NodeRequirementsOf(old, group.name()) !=
               NodeRequirementsOf(job, group.name());
  };
  std::map<uint64_t, int> running;
  for (const jobs::Allocation* one : entry.after.AllocationsOf(job.id())) {
    if (ShouldRun(*one) && !one->canary() && one->group() == group.name() &&
        one->version_index() >= version.job_create_index())
      ++running[one->version_index()];
  }
  if (running.empty()) return;
  const bool is_auto_revert =
      entry.command.has_expiries() || entry.command.has_deployment_change();
  uint64_t fallback = running.begin()->first;
  for (const auto& [index, count] : running) {
    if (!is_auto_revert && may_replace(index))
      group.set_desired_canaries(group.update().canaries());
    if (count > running.at(fallback)) fallback = index;
  }
  const jobs::JobVersion* stable = nullptr;
  for (const uint64_t index : entry.after.FindJob(job.id())->versions()) {
    const jobs::JobVersion* old = entry.after.FindVersion(index);
    if (old->stable() && !old->stop()) stable = old;
  }
  if (stable != nullptr &&
      jobs::FindGroup(stable->job(), group.name()) != nullptr)
    fallback = stable->index();
  if (may_replace(fallback)) group.set_fallback_index(fallback);
}

jobs::Deployment PredictNewDeployment(const JobEntry& entry,
                                      const jobs::JobVersion& version) {
  jobs::Deployment deployment;
  if (version.stop() || version.job().type() != jobs::JOB_TYPE_SERVICE)
    return deployment;
  for (const jobs::Group& wanted : version.job().groups()) {
    if (wanted.count() == 0 || wanted.update().max_parallel() == 0 ||
        wanted.update().healthy_deadline_ns() == 0)
      continue;
    jobs::GroupDeployment& group = *deployment.add_groups();
    group.set_name(wanted.name());
    *group.mutable_update() = wanted.update();
    group.set_desired_total(wanted.count());
    RestartProgressTimer(entry, group);
    PredictCanariesAndFallback(entry, version, group);
  }
  return deployment;
}

void PredictGroupCounts(const JobEntry& entry,
                        const jobs::Deployment& deployment,
                        jobs::GroupDeployment& group) {
  group.set_healthy(0);
  group.set_healthy_canaries(0);
  for (const jobs::Allocation* one :
       entry.after.AllocationsOf(deployment.job_id())) {
    if (one->deployment_id() != deployment.id() || one->group() != group.name())
      continue;
    if (ShouldRun(*one) && one->healthy() &&
        one->verdict() == jobs::VERDICT_HEALTHY) {
      group.set_healthy(group.healthy() + 1);
      if (one->canary())
        group.set_healthy_canaries(group.healthy_canaries() + 1);
    }
    const jobs::Allocation* old = entry.before.FindAllocation(one->id());
    if (old == nullptr || old->deployment_id() != deployment.id()) {
      if (group.placed() == 0) RestartProgressTimer(entry, group);
      group.set_placed(group.placed() + 1);
    } else if (old->verdict() != jobs::VERDICT_NONE) {
      continue;
    }
    if (one->verdict() == jobs::VERDICT_HEALTHY)
      RestartProgressTimer(entry, group);
    if (one->verdict() == jobs::VERDICT_UNHEALTHY)
      group.set_unhealthy(group.unhealthy() + 1);
  }
}

// Returns true if the entry has an expired timer that still applies.
bool HasValidStall(const JobEntry& entry, const jobs::Deployment& deployment) {
  return absl::c_any_of(
      entry.command.expiries().stalls(), [&](const jobs::Stall& stall) {
        if (stall.deployment_id() != deployment.id()) return false;
        const jobs::GroupDeployment& group =
            *jobs::FindGroup(deployment, stall.group());
        if (group.update().progress_deadline_ns() == 0)
          return group.unhealthy() > 0 ||
                 HasLostHealth(entry.after, deployment, group.name());
        return group.progress_index() == stall.progress_index() &&
               LacksHealthyAllocations(group);
      });
}

void PredictPromotion(const JobEntry& entry,
                      const jobs::DeploymentChange::Promotion& request,
                      jobs::Deployment& deployment) {
  for (jobs::GroupDeployment& group : *deployment.mutable_groups()) {
    if (!HasUnpromotedCanaries(group) ||
        (!request.groups().empty() &&
         !absl::c_linear_search(request.groups(), group.name())))
      continue;
    group.set_promoted(true);
    RestartProgressTimer(entry, group);
  }
}

jobs::Deployment PredictDeployment(const JobEntry& entry, jobs::Deployment next,
                                   const jobs::Deployment& after) {
  const jobs::DeploymentChange& change =
      entry.command.deployment_change().id() == next.id()
          ? entry.command.deployment_change()
          : jobs::DeploymentChange::default_instance();
  // An entry reverts at most one job, so it may leave a stall for the next one.
  const bool postponed =
      entry.after.FindVersion(entry.index) != nullptr && IsInProgress(&after);
  if (change.has_fail() || (next.status() == jobs::DEPLOYMENT_STATUS_RUNNING &&
                            !postponed && HasValidStall(entry, next))) {
    next.set_status(jobs::DEPLOYMENT_STATUS_FAILED);
    return next;
  }
  const jobs::JobVersion* current = entry.after.FindCurrent(next.job_id());
  if (current == nullptr || current->index() != next.version_index()) {
    next.set_status(jobs::DEPLOYMENT_STATUS_CANCELLED);
    return next;
  }
  for (jobs::GroupDeployment& group : *next.mutable_groups()) {
    PredictGroupCounts(entry, next, group);
    if (change.has_pause()) RestartProgressTimer(entry, group);
  }
  if (change.has_pause())
    next.set_status(change.pause() ? jobs::DEPLOYMENT_STATUS_PAUSED
                                   : jobs::DEPLOYMENT_STATUS_RUNNING);
  if (change.has_promote()) PredictPromotion(entry, change.promote(), next);
  if (next.status() == jobs::DEPLOYMENT_STATUS_PAUSED) return next;
  if (absl::c_any_of(next.groups(), [](const jobs::GroupDeployment& group) {
        return HasUnpromotedCanaries(group) &&
               (!group.update().auto_promote() ||
                LacksHealthyAllocations(group));
      })) {
    return next;
  }
  PredictPromotion(entry, {}, next);
  if (absl::c_none_of(next.groups(), LacksHealthyAllocations))
    next.set_status(jobs::DEPLOYMENT_STATUS_SUCCESSFUL);
  return next;
}

}  // namespace

bool HasLostHealth(const jobs::JobTables& tables,
                   const jobs::Deployment& deployment,
                   const std::string& group) {
  return absl::c_any_of(tables.AllocationsOf(deployment.job_id()),
                        [&](const jobs::Allocation* one) {
                          return one->deployment_id() == deployment.id() &&
                                 one->group() == group &&
                                 one->verdict() == jobs::VERDICT_HEALTHY &&
                                 !one->healthy() &&
                                 one->stop() == jobs::STOP_REASON_NONE &&
                                 one->next_id().empty() &&
                                 (IsUnfinished(*one) ||
                                  one->status() == jobs::CLIENT_STATUS_FAILED);
                        });
}

std::string CheckDeploymentChanges(const JobEntry& entry) {
  for (const auto& [id, before] : entry.before.deployments()) {
    const jobs::Deployment* after =
        IsInProgress(&before) ? entry.after.FindDeployment(id) : nullptr;
    if (after == nullptr) continue;
    const std::string error = FieldDifferences(
        ModelledPartOf(PredictDeployment(entry, before, *after)),
        ModelledPartOf(*after));
    if (!error.empty())
      return absl::StrCat("the deployment of ", before.job_id(), " (", id,
                          "): ", error);
  }
  const jobs::JobVersion* version = entry.after.FindVersion(entry.index);
  if (version == nullptr) return "";
  const jobs::Deployment* begun = entry.after.FindDeployment(*version);
  const std::string error = FieldDifferences(
      PredictNewDeployment(entry, *version),
      begun == nullptr ? jobs::Deployment() : ModelledPartOf(*begun));
  return error.empty() ? ""
                       : absl::StrCat("the new deployment of ",
                                      version->job().id(), ": ", error);
}

}  // namespace jaco::sim
