// Handles the deployments of multiregion jobs, which wait for other regions
// before they start and before they succeed. jaco/regions/multiregion decides
// when.

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/change.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kRegionTrigger = "deployment-watcher";

// Returns the index of the version that most of the group's live allocations
// run, or 0 if the group has none that `version` could take over.
uint64_t PrevailingVersion(const JobTables& tables, const JobVersion& version,
                           const Group& group) {
  const Job& job = version.job();
  uint64_t prevailing = 0;
  uint32_t most = 0;
  for (const auto& [index, live] :
       tables.IndexOfGroup(job.id(), group.name()).live) {
    const Group* before =
        FindGroup(tables.FindVersion(index)->job(), group.name());
    const uint32_t count =
        live.all - (IsOnEveryHost(job, group) ? 0 : live.canaries);
    if (count <= most || index < version.job_create_index() ||
        before->every_node() != group.every_node())
      continue;
    prevailing = index;
    most = count;
  }
  return prevailing;
}

}  // namespace

// Nomad's CLI finds the deployments of other regions by their version number.
void Change::NoteRollout(JobVersion& version, JobRecord& job) const {
  if (!command_.has_job_register()) return;
  if (!version.job().has_multiregion()) job.clear_rollout();
  if (!command_.job_register().has_rollout()) return;
  RegionRollout& rollout = *job.mutable_rollout() =
      command_.job_register().rollout();
  version.set_number(std::max(version.number(), rollout.version_number()));
  rollout.set_version_number(version.number());
  rollout.set_version_index(version.index());
}

void Change::MakePending(const JobVersion& version,
                         Deployment& deployment) const {
  deployment.set_status(DEPLOYMENT_STATUS_PENDING);
  RegionalDeployment& regional = *deployment.mutable_regional();
  for (const Group& group : version.job().groups()) {
    const GroupDeployment* stage = FindGroup(deployment, group.name());
    const uint64_t fallback = stage != nullptr && stage->fallback_index() != 0
                                  ? stage->fallback_index()
                                  : PrevailingVersion(tables_, version, group);
    if (fallback == 0) continue;
    WaitingGroup& entry = *regional.add_fallbacks();
    entry.set_name(group.name());
    entry.set_fallback_index(fallback);
  }
}

void Change::TakeStep(const RegionStep& step) {
  Deployment* deployment = MutableDeployment(step.deployment_id());
  if (deployment == nullptr || !deployment->has_regional() ||
      deployment->status() != step.status())
    return;
  const std::string job_id = deployment->job_id();
  RegionalDeployment& regional = *deployment->mutable_regional();
  regional.set_note(step.action() == RegionStep::ACTION_WAIT ? step.note()
                                                             : "");
  regional.set_is_stuck(step.is_stuck());
  if (step.action() == RegionStep::ACTION_START &&
      step.status() == DEPLOYMENT_STATUS_PENDING) {
    regional.set_started(true);
    deployment->set_status(DEPLOYMENT_STATUS_RUNNING);
    for (GroupDeployment& stage : *deployment->mutable_groups())
      NoteProgress(stage);
    ReviewWaitsLater(job_id);
    Wake(job_id, kRegionTrigger);
  } else if (step.action() == RegionStep::ACTION_SUCCEED &&
             step.status() == DEPLOYMENT_STATUS_BLOCKED) {
    CompleteDeployment(*deployment);
    Save(*deployment);
  } else if (step.action() == RegionStep::ACTION_FAIL) {
    FailDeployment(*deployment, absl::StrCat("Failed because ", step.note()));
  } else if (step.action() == RegionStep::ACTION_CANCEL ||
             step.action() == RegionStep::ACTION_STOP_JOB) {
    CancelDeployment(job_id, absl::StrCat("Cancelled because ", step.note()));
  }
  if (step.action() != RegionStep::ACTION_STOP_JOB) return;
  JobStop stop;
  stop.set_job_id(job_id);
  StopJob(stop).IgnoreError();
}

// Carries out an unblock, and refuses what a waiting deployment cannot do.
absl::Status Change::SteerWaiting(const DeploymentChange& request,
                                  Deployment& deployment) {
  const bool is_blocked = deployment.status() == DEPLOYMENT_STATUS_BLOCKED;
  if ((request.has_pause() || request.has_promote()) &&
      (is_blocked || deployment.status() == DEPLOYMENT_STATUS_PENDING)) {
    return Refused("the deployment is ", StatusName(deployment.status()),
                   ", so it cannot be paused, resumed or promoted");
  }
  if (!request.has_unblock()) return absl::OkStatus();
  if (!is_blocked) {
    return Refused("can't unblock a deployment that is ",
                   StatusName(deployment.status()));
  }
  context_.Audit(fsm::AUDIT_TYPE_DEPLOYMENT_CHANGE, "unblock",
                 JobLabel(deployment.job_id()));
  CompleteDeployment(deployment);
  Save(deployment);
  Ask(NewEvaluation(deployment.job_id(), kRegionTrigger));
  return absl::OkStatus();
}

std::string Change::RegionalDescription(const Deployment& active,
                                        absl::string_view usual) {
  if (active.status() == DEPLOYMENT_STATUS_PENDING)
    usual = "Deployment is pending, waiting for peer region";
  if (active.status() == DEPLOYMENT_STATUS_BLOCKED)
    usual = "Deployment is complete but waiting for peer region";
  const std::string& note = active.regional().note();
  return absl::StrCat(usual, note.empty() ? "" : " - ", note);
}

}  // namespace jaco::jobs
