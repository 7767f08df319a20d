// Decides what a failed deployment can revert to.

#include <algorithm>
#include <string>

#include "jaco/base/rare.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/generated_volumes.h"
#include "jaco/jobs/state/mesh/published.h"
#include "jaco/jobs/state/removed_services.h"

namespace jaco::jobs {
namespace {

// To run a completed service again, `jaco compose` first submits a version that
// stops it and drops the waits for its completion. Returns true if the current
// version is that one. If the second version never comes, later ones can be
// stable, because a revert would otherwise undo them all.
bool PreparesRerun(const JobTables& tables, const std::string& job_id) {
  const auto& versions = tables.FindJob(job_id)->versions();
  if (versions.size() < 2) return false;
  const Job& previous =
      tables.FindVersion(versions[versions.size() - 2])->job();
  const auto& groups = tables.FindCurrent(job_id)->job().groups();
  return std::any_of(groups.begin(), groups.end(), [&](const Group& group) {
    const Group* earlier = FindGroup(previous, group.name());
    return IsStoppedForRerun(group) && earlier != nullptr &&
           earlier->may_complete();
  });
}

}  // namespace

void Change::MarkStable(const Deployment& deployment) {
  if (context_.feature_level >= kDataSafetyLevel &&
      PreparesRerun(tables_, deployment.job_id()))
    return;
  JobStable mark;
  mark.set_job_id(deployment.job_id());
  mark.set_number(deployment.version_number());
  mark.set_stable(true);
  SetStable(mark).IgnoreError();
}

// Returns the version that an automatic revert to `stable` registers, or the
// reason against it. A revert neither stops nor starts a service of a stack,
// and does not undo `jaco compose down`.
absl::StatusOr<JobVersion> Change::PrepareRevert(JobVersion stable) const {
  const JobVersion& failed = *tables_.FindCurrent(stable.job().id());
  const absl::StatusOr<bool> has_shrunk =
      context_.feature_level >= kDataSafetyLevel
          ? CarryOverRemovals(tables_, stable)
          : false;
  if (!has_shrunk.ok()) return has_shrunk.status();
  const bool has_changed = context_.feature_level >= kDataSafetyLevel &&
                           CarryOverStops(failed.job(), *stable.mutable_job());
  // An identical job would fail and revert forever.
  if (stable.job().SerializeAsString() == failed.job().SerializeAsString())
    return Refused("current job has same specification");
  if (!CheckPublished(tables_, stable.job()).ok())
    return Refused("its domains or ports are in use");
  const std::string loss = WhyOlderFormHidesData(tables_, stable.job());
  if (!loss.empty()) return Refused(loss);
  if (!has_changed && !*has_shrunk) return stable;
  JACO_RARE("jobs: a revert carries over a stop or a start");
  // Nothing has checked the counts that come from labels.
  JobRegister request;
  *request.mutable_job() = stable.job();
  if (CheckRequest(request).ok()) return stable;
  return Refused(
      "it exceeds a limit or is invalid with the services that run now");
}

}  // namespace jaco::jobs
