// Handles deployments. A deployment starts when its job version is created, and
// advances as its allocations are marked healthy or unhealthy.

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/rollout.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kWatcher = "deployment-watcher";

// Returns the newest stable version before the current one, or null.
const JobVersion* LastStable(const JobTables& tables,
                             const std::string& job_id) {
  const auto& versions = tables.FindJob(job_id)->versions();
  for (auto index = versions.rbegin() + 1; index != versions.rend(); ++index) {
    const JobVersion* version = tables.FindVersion(*index);
    if (version->stable() && !version->stop()) return version;
  }
  return nullptr;
}

// Compares `version` with the running allocations to set the group's canary
// count and fallback version. The fallback is the last stable version, or else
// the version that most allocations run.
void SetCanariesAndFallback(const JobTables& tables, const JobVersion& version,
                            bool proven, GroupDeployment& stage) {
  const Job& job = version.job();
  const auto differs = [&](const JobVersion& other) {
    return MayNeedReplacing(other.job(), job, stage.name());
  };
  const auto has_same_slots = [&](const JobVersion& other) {
    const Group* group = FindGroup(other.job(), stage.name());
    return group != nullptr && !group->every_node();
  };
  const JobVersion* fallback = nullptr;
  uint32_t most = 0;
  for (const auto& [index, live] :
       tables.IndexOfGroup(job.id(), stage.name()).live) {
    const JobVersion& running = *tables.FindVersion(index);
    const uint32_t count = live.all - live.canaries;
    if (count == 0 || index < version.job_create_index() ||
        !has_same_slots(running))
      continue;
    if (!proven && differs(running))
      stage.set_desired_canaries(stage.update().canaries());
    if (count > most) fallback = &running;
    most = std::max(most, count);
  }
  if (fallback == nullptr) return;
  const JobVersion* stable = LastStable(tables, job.id());
  if (stable != nullptr && has_same_slots(*stable)) fallback = stable;
  if (differs(*fallback)) stage.set_fallback_index(fallback->index());
}

// Returns true if `version` replaces a live allocation of a system job's group.
bool ReplacesAny(const JobTables& tables, const JobVersion& version,
                 const std::string& group) {
  const auto& live = tables.IndexOfGroup(version.job().id(), group).live;
  return std::any_of(live.begin(), live.end(), [&](const auto& entry) {
    return entry.first >= version.job_create_index() &&
           NeedsReplacing(tables.FindVersion(entry.first)->job(), version.job(),
                          group);
  });
}

GroupDeployment* StageOf(Deployment& deployment, const std::string& name) {
  return const_cast<GroupDeployment*>(FindGroup(deployment, name));
}

template <typename Predicate>
bool AnyGroup(const Deployment& deployment, Predicate predicate) {
  return std::any_of(deployment.groups().begin(), deployment.groups().end(),
                     predicate);
}

bool AwaitsOperator(const GroupDeployment& stage) {
  return AwaitsPromotion(stage) && !stage.update().auto_promote();
}

const char* DescriptionOf(const Deployment& active) {
  if (active.status() == DEPLOYMENT_STATUS_PAUSED)
    return "Deployment is paused";
  if (AnyGroup(active, AwaitsOperator)) {
    return "Deployment is running but requires manual promotion";
  }
  return AnyGroup(active, AwaitsPromotion)
             ? "Deployment is running pending automatic promotion"
             : "Deployment is running";
}

// Returns true if the deployment should be promoted automatically now. Groups
// without canaries are ignored.
bool PromotesItself(const Deployment& deployment) {
  return AnyGroup(deployment, AwaitsPromotion) &&
         !AnyGroup(deployment, AwaitsOperator) &&
         !AnyGroup(deployment, [](const GroupDeployment& stage) {
           return AwaitsPromotion(stage) && NeedsProgress(stage);
         });
}

// Counts the slots whose work is done as healthy.
void CountCompleted(const JobTables& tables, const JobVersion& version,
                    GroupDeployment& stage) {
  std::set<PlacementKey> done;
  for (const auto& [key, entry] :
       tables.IndexOfGroup(version.job().id(), stage.name()).slots) {
    const Allocation& one = *entry.allocation;
    const uint32_t wanted =
        one.canary() ? stage.desired_canaries() : stage.desired_total();
    if (HasDoneWorkOf(one, version) && one.slot() < wanted)
      done.insert(key.first);
    // The replacement of a lost allocation may have been counted already.
    if (IsLive(one) && one.version_index() == version.index())
      done.erase(key.first);
  }
  for (const PlacementKey key : done) {
    stage.set_healthy(stage.healthy() + 1);
    if (key < kCanaryKeyBase) continue;
    stage.set_healthy_canaries(stage.healthy_canaries() + 1);
  }
}

void Recount(const JobTables& tables, Deployment& deployment) {
  const JobVersion& version = *tables.FindVersion(deployment.version_index());
  for (GroupDeployment& stage : *deployment.mutable_groups()) {
    const auto& live =
        tables.IndexOfGroup(deployment.job_id(), stage.name()).live;
    const auto own = live.find(deployment.version_index());
    const GroupIndex::Live counts =
        own == live.end() ? GroupIndex::Live() : own->second;
    stage.set_healthy(counts.healthy);
    stage.set_healthy_canaries(counts.healthy_canaries);
    if (stage.promoted() &&
        !StandInsOf(tables, deployment.job_id(), stage.name()).empty()) {
      stage.set_healthy(counts.healthy - counts.healthy_canaries);
      stage.clear_healthy_canaries();
    }
    if (FindGroup(version.job(), stage.name())->may_complete()) {
      CountCompleted(tables, version, stage);
    }
  }
}

const char* VerbOf(const DeploymentChange& request) {
  if (request.has_pause()) return request.pause() ? "pause" : "resume";
  if (request.has_verdicts()) return "set health of allocations for a";
  if (request.has_unblock()) return "unblock";
  return request.has_fail() ? "fail" : "promote";
}

}  // namespace

// ---- Starting and finishing.

void Change::BeginDeployment(const JobVersion& version, bool proven) {
  if (version.stop()) return;
  Deployment deployment;
  for (const Group& group : version.job().groups()) {
    const Rolling& update = group.update();
    if (update.healthy_deadline_ns() == 0 || update.max_parallel() == 0 ||
        group.count() == 0) {
      continue;
    }
    GroupDeployment& stage = *deployment.add_groups();
    stage.set_name(group.name());
    *stage.mutable_update() = update;
    stage.set_desired_total(group.count());
    stage.set_waits(Rollout(tables_, version, group.name()).waits());
    // Such canaries keep the group available, so a revert needs them too.
    const bool starts_first = UsesMesh(group) && update.auto_promote();
    // A system job has no fallback, and its plans correct both counts.
    if (!IsOnEveryHost(version.job(), group)) {
      // New canaries would displace those that are taking the requests.
      const bool is_covered =
          StandInsOf(tables_, version.job().id(), group.name()).size() >=
          group.count();
      SetCanariesAndFallback(tables_, version,
                             (proven && !starts_first) || is_covered, stage);
    } else if (!proven && update.canaries() > 0 &&
               ReplacesAny(tables_, version, group.name())) {
      stage.set_desired_canaries(1);
    }
    NoteProgress(stage);
  }
  if (deployment.groups().empty()) return;
  deployment.set_id(NewId());
  deployment.set_job_id(version.job().id());
  deployment.set_version_index(version.index());
  deployment.set_version_number(version.number());
  deployment.set_job_create_index(version.job_create_index());
  if (command_.job_register().has_rollout()) MakePending(version, deployment);
  deployment.set_description(
      RegionalDescription(deployment, DescriptionOf(deployment)));
  deployment.set_create_index(index());
  deployment.set_create_unix_ms(now());
  Save(std::move(deployment));
  // Work that earlier versions have finished counts at once.
  if (!version.unchanged_since().empty())
    MutableDeploymentOf(version.job().id());
}

void Change::StartProgressDeadline(const std::string& job_id,
                                   const std::string& group) {
  Deployment* deployment = MutableDeploymentOf(job_id);
  GroupDeployment* stage =
      deployment == nullptr ? nullptr : StageOf(*deployment, group);
  if (stage == nullptr) return;
  stage->set_waits(false);
  NoteProgress(*stage);
}

void Change::SetTotal(const JobVersion& version, const DesiredTotal& total) {
  const Deployment* active = Rollout(tables_, version, total.group()).active();
  if (active == nullptr) return;
  GroupDeployment& stage =
      *StageOf(*MutableDeployment(active->id()), total.group());
  if (!NeedsProgress(stage)) NoteProgress(stage);
  stage.set_desired_total(total.total());
  if (AwaitsPromotion(stage)) stage.set_desired_canaries(total.canaries());
}

void Change::CancelDeployment(const std::string& job_id,
                              absl::string_view why) {
  Deployment* deployment = MutableDeploymentOf(job_id);
  if (deployment == nullptr) return;
  deployment->set_status(DEPLOYMENT_STATUS_CANCELLED);
  deployment->set_description(std::string(why));
  Save(*deployment);
}

// Fails the deployment, and reverts the job if auto_revert is set.
void Change::FailDeployment(Deployment& deployment, absl::string_view why) {
  const std::string& job_id = deployment.job_id();
  const JobVersion* stable = LastStable(tables_, job_id);
  const bool reverts = AnyGroup(deployment, [](const GroupDeployment& stage) {
    return stage.update().auto_revert();
  });
  std::string description(why);
  JobVersion again;
  if (reverts && stable == nullptr) {
    description += " - no stable job version to auto revert to";
  } else if (reverts) {
    if (auto target = PrepareRevert(*stable); target.ok()) {
      absl::StrAppend(&description, " - rolling back to job version ",
                      stable->number());
      JACO_RARE("jobs: a failed deployment reverts");
      outcome_.set_reverted_to(stable->number());
      again = *std::move(target);
    } else {
      absl::StrAppend(&description,
                      " - not rolling back to stable job version ",
                      stable->number(), " as ", target.status().message());
    }
  }
  Recount(tables_, deployment);
  deployment.set_status(DEPLOYMENT_STATUS_FAILED);
  deployment.set_description(std::move(description));
  Save(deployment);
  if (again.has_job()) {
    AddVersion(std::move(again), /*proven=*/true);
    context_.Audit(fsm::AUDIT_TYPE_JOB_REGISTER, "reverted", JobLabel(job_id));
  }
  ReviewWaitsLater(job_id);
  Wake(job_id, kWatcher);
}

// Versions are identified by the log index of their command, so one command can
// revert at most one job. The leader proposes the remaining stalls again.
void Change::FailIfStalled(const Stall& stall) {
  Deployment* deployment = MutableDeployment(stall.deployment_id());
  if (deployment == nullptr ||
      deployment->status() != DEPLOYMENT_STATUS_RUNNING ||
      tables_.FindVersion(index()) != nullptr) {
    return;
  }
  const GroupDeployment* stage = FindGroup(*deployment, stall.group());
  if (stage == nullptr || stage->waits()) return;
  if (stage->update().progress_deadline_ns() == 0) {
    if (stage->unhealthy() == 0 &&
        !HasRegressed(tables_, *deployment, *stage)) {
      return;
    }
    FailDeployment(*deployment, "Failed due to unhealthy allocations");
  } else if (stage->progress_index() == stall.progress_index() &&
             NeedsProgress(*stage)) {
    FailDeployment(*deployment, "Failed due to progress deadline");
  }
}

// ---- Operator requests.

absl::Status Change::Steer(const DeploymentChange& request) {
  if (tables_.FindDeployment(request.id()) == nullptr) {
    return MakeError(ErrorCode::kNotFound, "deployment not found");
  }
  Deployment* deployment = MutableDeployment(request.id());
  if (deployment == nullptr)
    return Refused("can't ", VerbOf(request), " terminal deployment");
  absl::Status status = SteerWaiting(request, *deployment);
  if (!status.ok() || request.has_unblock()) return status;
  if (request.has_promote()) {
    status = Promote(request.promote(), *deployment);
  } else if (request.has_verdicts()) {
    status = SetHealth(request.verdicts(), *deployment);
  } else if (request.has_pause()) {
    deployment->set_status(request.pause() ? DEPLOYMENT_STATUS_PAUSED
                                           : DEPLOYMENT_STATUS_RUNNING);
    for (GroupDeployment& stage : *deployment->mutable_groups())
      NoteProgress(stage);
  } else if (!request.has_fail()) {
    status = Refused("the request does not specify a change to the deployment");
  }
  if (!status.ok()) return status;
  context_.Audit(fsm::AUDIT_TYPE_DEPLOYMENT_CHANGE,
                 request.has_verdicts() ? "health" : VerbOf(request),
                 JobLabel(deployment->job_id()));
  if (request.has_fail()) {
    FailDeployment(*deployment, "Deployment marked as failed");
  }
  Ask(NewEvaluation(deployment->job_id(), kWatcher));
  return absl::OkStatus();
}

absl::Status Change::Promote(const DeploymentChange::Promotion& request,
                             Deployment& deployment) {
  const auto& names = request.groups();
  for (const std::string& name : names) {
    if (FindGroup(deployment, name) != nullptr) continue;
    return Refused("Task group \"", name, "\" is not in the deployment");
  }
  bool any = false;
  for (GroupDeployment& stage : *deployment.mutable_groups()) {
    if (!AwaitsPromotion(stage) || stage.waits() ||
        (!names.empty() &&
         std::count(names.begin(), names.end(), stage.name()) == 0)) {
      continue;
    }
    if (NeedsProgress(stage)) {
      return Refused("Task group \"", stage.name(), "\" has ",
                     stage.healthy_canaries(), "/", stage.desired_canaries(),
                     " healthy allocations");
    }
    stage.set_promoted(true);
    NoteProgress(stage);
    any = true;
  }
  return any ? absl::OkStatus() : Refused("no canaries to promote");
}

absl::Status Change::SetHealth(const DeploymentChange::Verdicts& request,
                               const Deployment& deployment) {
  if (request.healthy().empty() && request.unhealthy().empty()) {
    return Refused("must specify at least one healthy/unhealthy allocation ID");
  }
  for (const auto* ids : {&request.healthy(), &request.unhealthy()}) {
    for (const std::string& id : *ids) {
      const Allocation* known = tables_.FindAllocation(id);
      if (known == nullptr || known->deployment_id() != deployment.id() ||
          !IsLive(*known)) {
        return Refused("allocation \"", id,
                       "\" does not run in this deployment");
      }
      if (known->verdict() != VERDICT_NONE) {
        return Refused("the health of allocation \"", id,
                       "\" has already been set");
      }
    }
  }
  for (const auto* ids : {&request.unhealthy(), &request.healthy()}) {
    for (const std::string& id : *ids) {
      Allocation allocation = *tables_.FindAllocation(id);
      SetHealth(allocation, ids == &request.healthy() ? VERDICT_HEALTHY
                                                      : VERDICT_UNHEALTHY);
      Save(std::move(allocation));
    }
  }
  return absl::OkStatus();
}

// ---- Allocations.

// Moves the allocation into `deployment`, which may be null. An allocation that
// is updated in place and is already healthy counts as healthy right away.
void Change::JoinDeployment(Allocation& allocation,
                            const Deployment* deployment) {
  const bool was_approved = allocation.verdict() == VERDICT_HEALTHY;
  allocation.clear_deployment_id();
  allocation.clear_verdict();
  allocation.clear_verdict_unix_ms();
  if (deployment == nullptr) return;
  allocation.set_deployment_id(deployment->id());
  GroupDeployment& stage =
      *StageOf(*MutableDeployment(deployment->id()), allocation.group());
  stage.set_placed(stage.placed() + 1);
  if (stage.placed() == 1) NoteProgress(stage);
  if (allocation.healthy() &&
      (was_approved || stage.update().health_check() != HEALTH_CHECK_MANUAL)) {
    SetHealth(allocation, VERDICT_HEALTHY);
  }
}

void Change::SetHealth(Allocation& allocation, Verdict verdict) {
  if (verdict == VERDICT_NONE || allocation.verdict() != VERDICT_NONE) return;
  allocation.set_verdict(verdict);
  allocation.set_verdict_unix_ms(now());
  GroupDeployment& stage = *StageOf(
      *MutableDeployment(allocation.deployment_id()), allocation.group());
  if (verdict == VERDICT_HEALTHY) return NoteProgress(stage);
  stage.set_unhealthy(stage.unhealthy() + 1);
}

void Change::NoteProgress(GroupDeployment& stage) const {
  stage.set_progress_index(index());
  stage.set_progress_unix_ms(now());
}

// ---- Working copies.

Deployment* Change::MutableDeployment(const std::string& id) {
  const Deployment* known = id.empty() ? nullptr : tables_.FindDeployment(id);
  if (known == nullptr || !IsActive(*known)) return nullptr;
  return &drafts_.try_emplace(id, *known).first->second;
}

Deployment* Change::MutableDeploymentOf(const std::string& job_id) {
  const JobVersion* current = tables_.FindCurrent(job_id);
  const Deployment* known =
      current == nullptr ? nullptr : tables_.FindDeployment(*current);
  return known == nullptr ? nullptr : MutableDeployment(known->id());
}

// Groups are normally promoted together, but a waiting group cannot even start
// its canaries before its dependencies are promoted.
void Change::PromoteAwaitedGroups(Deployment& deployment) {
  for (const WaitingGroup& wait :
       tables_.FindJob(deployment.job_id())->waiting()) {
    for (const std::string& name : wait.awaited()) {
      const GroupDeployment* stage = FindGroup(deployment, name);
      if (stage == nullptr || !stage->update().auto_promote()) continue;
      DeploymentChange::Promotion promotion;
      promotion.add_groups(name);
      if (Promote(promotion, deployment).ok())
        Wake(deployment.job_id(), kWatcher);
    }
  }
}

void Change::Advance(Deployment& deployment) {
  Recount(tables_, deployment);
  const bool runs = deployment.status() == DEPLOYMENT_STATUS_RUNNING;
  if (runs) PromoteAwaitedGroups(deployment);
  if (runs && PromotesItself(deployment)) {
    JACO_RARE("jobs: canaries are promoted automatically");
    Promote({}, deployment).IgnoreError();
    Wake(deployment.job_id(), kWatcher);
  }
  if (runs && !AnyGroup(deployment, AwaitsPromotion) &&
      !AnyGroup(deployment, NeedsProgress)) {
    if (!deployment.has_regional()) return CompleteDeployment(deployment);
    deployment.set_status(DEPLOYMENT_STATUS_BLOCKED);
  }
  deployment.set_description(
      RegionalDescription(deployment, DescriptionOf(deployment)));
}

void Change::CompleteDeployment(Deployment& deployment) {
  deployment.set_status(DEPLOYMENT_STATUS_SUCCESSFUL);
  deployment.set_description("Deployment completed successfully");
  MarkStable(deployment);
  if (tables_.FindJob(deployment.job_id())->rebalances()) {
    Wake(deployment.job_id(), kWatcher);
  }
}

void Change::SaveDeployments() {
  for (auto& [id, deployment] : drafts_) {
    if (!IsActive(deployment)) continue;
    Advance(deployment);
    if (deployment.SerializeAsString() !=
        tables_.FindDeployment(id)->SerializeAsString()) {
      Save(std::move(deployment));
    }
  }
}

}  // namespace jaco::jobs
