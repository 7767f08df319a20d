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
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

const jobs::JobVersion* LatestStableVersion(const jobs::JobTables& tables,
                                            const std::string& job_id,
                                            uint64_t before_index) {
  const jobs::JobVersion* stable = nullptr;
  for (const uint64_t index : tables.FindJob(job_id)->versions()) {
    const jobs::JobVersion* old = tables.FindVersion(index);
    if (index < before_index && old->stable() && !old->stop()) stable = old;
  }
  return stable;
}

std::string DescribeFailedDeployment(const JobEntry& entry,
                                     const jobs::Deployment& deployment) {
  std::string text = deployment.description();
  if (absl::c_none_of(deployment.groups(),
                      [](const jobs::GroupDeployment& group) {
                        return group.update().auto_revert();
                      }))
    return text;
  const jobs::JobVersion* stable = LatestStableVersion(
      entry.before, deployment.job_id(), deployment.version_index());
  if (stable == nullptr)
    return text + " - no stable job version to auto revert to";
  const jobs::Job& failed =
      entry.before.FindCurrent(deployment.job_id())->job();
  if (stable->job().SerializeAsString() != failed.SerializeAsString())
    return absl::StrCat(text, " - rolling back to job version ",
                        stable->number());
  return absl::StrCat(text, " - not rolling back to stable job version ",
                      stable->number(),
                      " as current job has same specification");
}

std::string PredictDescription(const JobEntry& entry,
                               const jobs::Deployment& deployment) {
  switch (deployment.status()) {
    case jobs::DEPLOYMENT_STATUS_PAUSED:
      return "Deployment is paused";
    case jobs::DEPLOYMENT_STATUS_SUCCESSFUL:
      return "Deployment completed successfully";
    case jobs::DEPLOYMENT_STATUS_FAILED:
      return DescribeFailedDeployment(entry, deployment);
    case jobs::DEPLOYMENT_STATUS_CANCELLED:
      return entry.command.has_job_stop() || entry.command.job_register().stop()
                 ? "Cancelled because job is stopped"
                 : "Cancelled due to newer version of job";
    default:
      break;
  }
  const char* text = "Deployment is running";
  for (const jobs::GroupDeployment& group : deployment.groups()) {
    if (!HasUnpromotedCanaries(group)) continue;
    if (!group.update().auto_promote())
      return "Deployment is running but requires manual promotion";
    text = "Deployment is running pending automatic promotion";
  }
  return text;
}

// Checks the version that a failed deployment has registered.
std::string CheckAutoRevert(const JobEntry& entry,
                            const jobs::JobVersion& version) {
  const jobs::JobVersion& failed =
      *entry.before.FindCurrent(version.job().id());
  const jobs::JobVersion* stable =
      LatestStableVersion(entry.before, version.job().id(), failed.index());
  if (stable == nullptr || !entry.outcome.has_reverted_to() ||
      entry.outcome.reverted_to() != stable->number())
    return "the outcome does not name the latest stable version";
  jobs::JobVersion expected = *stable;
  expected.set_index(entry.index);
  expected.set_number(failed.number() + 1);
  expected.set_submit_unix_ms(entry.unix_ms);
  expected.set_stable(false);
  return FieldDifferences(expected, version);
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
  const jobs::JobVersion* stable =
      LatestStableVersion(entry.after, job.id(), entry.index);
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
  if (deployment.groups().empty()) return deployment;
  MarkCreated(entry, deployment);
  deployment.set_job_id(version.job().id());
  deployment.set_version_index(version.index());
  deployment.set_version_number(version.number());
  deployment.set_job_create_index(version.job_create_index());
  deployment.set_description(PredictDescription(entry, deployment));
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

// Returns why an expired timer fails the deployment, or null if none still
// applies.
const char* ReasonOfStall(const JobEntry& entry,
                          const jobs::Deployment& deployment) {
  for (const jobs::Stall& stall : entry.command.expiries().stalls()) {
    if (stall.deployment_id() != deployment.id()) continue;
    const jobs::GroupDeployment& group =
        *jobs::FindGroup(deployment, stall.group());
    if (group.update().progress_deadline_ns() == 0) {
      if (group.unhealthy() > 0 ||
          HasLostHealth(entry.after, deployment, group.name()))
        return "Failed due to unhealthy allocations";
    } else if (group.progress_index() == stall.progress_index() &&
               LacksHealthyAllocations(group)) {
      return "Failed due to progress deadline";
    }
  }
  return nullptr;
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
  const char* failure =
      next.status() == jobs::DEPLOYMENT_STATUS_RUNNING && !postponed
          ? ReasonOfStall(entry, next)
          : nullptr;
  if (change.has_fail()) failure = "Deployment marked as failed";
  if (failure != nullptr) {
    for (jobs::GroupDeployment& group : *next.mutable_groups())
      PredictGroupCounts(entry, next, group);
    next.set_description(failure);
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
    jobs::Deployment expected = PredictDeployment(entry, before, *after);
    expected.set_description(PredictDescription(entry, expected));
    if (after->modify_index() == entry.index) MarkModified(entry, expected);
    const std::string error = FieldDifferences(expected, *after);
    if (!error.empty())
      return absl::StrCat("the deployment of ", before.job_id(), " (", id,
                          "): ", error);
  }
  const jobs::JobVersion* version = entry.after.FindVersion(entry.index);
  if (version == nullptr) return "";
  const jobs::Deployment* begun = entry.after.FindDeployment(*version);
  jobs::Deployment actual = begun == nullptr ? jobs::Deployment() : *begun;
  actual.clear_id();
  std::string error =
      FieldDifferences(PredictNewDeployment(entry, *version), actual);
  if (entry.command.has_expiries() || entry.command.has_deployment_change())
    error += CheckAutoRevert(entry, *version);
  return error.empty() ? ""
                       : absl::StrCat("the new deployment of ",
                                      version->job().id(), ": ", error);
}

}  // namespace jaco::sim
