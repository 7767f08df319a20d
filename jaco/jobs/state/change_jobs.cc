// Handles operator commands that register, revert, scale, stop and evaluate
// jobs.

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/generated_volumes.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/jobs/state/mesh/published.h"
#include "jaco/jobs/state/mesh/view.h"
#include "jaco/jobs/state/version_tags.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kJobIsStopped = "Cancelled because job is stopped";

uint64_t CountOf(const Job& job) {
  uint64_t count = 0;
  for (const Group& group : job.groups()) count += group.count();
  return count;
}

Job WantedJob(const JobRegister& request, const JobVersion* current) {
  Job job = request.job();
  if (!request.preserve_counts() || current == nullptr) return job;
  for (Group& group : *job.mutable_groups()) {
    const Group* before = FindGroup(current->job(), group.name());
    if (before != nullptr) group.set_count(before->count());
  }
  return job;
}

absl::Status CheckIndex(const JobRegister& request, const JobVersion* current) {
  const uint64_t is = current == nullptr ? 0 : current->index();
  if (!request.enforce_index() || request.version_index() == is) {
    return absl::OkStatus();
  }
  std::string why =
      absl::StrCat("job exists with conflicting job modify index: ", is);
  if (is == 0) why = "job does not exist";
  if (request.version_index() == 0) why = "job already exists";
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("Enforcing job modify index ",
                                request.version_index(), ": ", why));
}

absl::Status CheckLimits(const JobTables& tables, const JobRegister& request,
                         const Job& wanted, const JobVersion* current) {
  const auto too_large = [](const auto&... words) {
    return MakeError(ErrorCode::kTooLarge, absl::StrCat(words...));
  };
  if (request.submission().ByteSizeLong() > kSubmissionBytesMax) {
    return too_large("the job's source is larger than ", kSubmissionBytesMax,
                     " bytes");
  }
  if (current == nullptr && tables.jobs().size() >= kJobsMax) {
    return too_large("the cluster has reached the limit of ", kJobsMax,
                     " jobs");
  }
  const uint64_t before = current == nullptr ? 0 : CountOf(current->job());
  const uint64_t after = CountOf(wanted);
  if (after > before &&
      tables.allocations().size() + (after - before) > kAllocationsMax) {
    return too_large("there would be more than ", kAllocationsMax,
                     " allocations");
  }
  return absl::OkStatus();
}

absl::Status CheckViewBytes(const JobTables& tables, const Job& job) {
  const JobRecord* known = tables.FindJob(job.id());
  const uint64_t before = known == nullptr ? 0 : known->view_bytes();
  const uint64_t after = MeshViewBytes(tables, job);
  const uint64_t total =
      static_cast<uint64_t>(tables.index().mesh.view_bytes) - before + after;
  if (after <= before || total <= kMeshViewBytesMax) return absl::OkStatus();
  return MakeError(
      ErrorCode::kTooLarge,
      absl::StrCat("the names and routes of the mesh would take ", total,
                   " bytes, and the cluster's limit is ", kMeshViewBytesMax,
                   "; use fewer replicas, networks, aliases or routes"));
}

absl::Status NoSuchJob() {
  return MakeError(ErrorCode::kNotFound, "job not found");
}

absl::Status NoSuchVersion(const std::string& id, uint64_t number) {
  return MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("job \"", JobIdOf(id), "\" in namespace \"", NamespaceOf(id),
                   "\" at version ", number, " not found"));
}

std::string KindOf(const Job& job) {
  return absl::StrCat(job.has_periodic() ? "periodic " : "",
                      job.has_parameterized() ? "parameterized " : "",
                      TypeName(job.type()));
}

absl::Status CheckSuccession(const Job& before, const Job& after) {
  if (before.parent_id() != after.parent_id()) {
    return Refused(
        "a child job of a periodic or parameterized job cannot be replaced");
  }
  if (KindOf(before) == KindOf(after)) return absl::OkStatus();
  return Refused(absl::StrCat("cannot update job from type \"", KindOf(before),
                              "\" to \"", KindOf(after), "\"; purge it first"));
}

// Drops the oldest untagged version. If that is the latest stable version,
// drops the next untagged one instead.
void DropOldestVersion(const JobTables& tables, JobRecord& job) {
  const auto is_stable = [&tables](uint64_t index) {
    return tables.FindVersion(index)->stable();
  };
  const auto is_untagged = [&job](uint64_t index) {
    return TagOfVersion(job, index) == nullptr;
  };
  auto oldest =
      std::find_if(job.versions().begin(), job.versions().end(), is_untagged);
  if (is_stable(*oldest) &&
      std::none_of(oldest + 1, job.versions().end(), is_stable)) {
    JACO_RARE("jobs: the only stable version is the oldest");
    oldest = std::find_if(oldest + 1, job.versions().end(), is_untagged);
  }
  job.mutable_versions()->erase(oldest);
}

void Summarize(const JobVersion& version, JobRecord& record) {
  const Job& job = version.job();
  const bool runs = !version.stop();
  record.set_on_every_host(runs &&
                           (IsOnEveryHost(job.type()) || HasSystemGroup(job)) &&
                           !IsParent(job));
  record.set_rebalances(
      runs && std::any_of(job.groups().begin(), job.groups().end(),
                          [](const Group& one) { return one.rebalance(); }));
  record.set_launches(runs && IsLaunched(job));
  record.set_publishes(runs && Publishes(job));
  record.set_parent_id(job.parent_id());
  record.set_idempotency_token(job.idempotency_token());
  if (job.has_periodic()) record.set_launched_unix_ms(version.submit_unix_ms());
}

absl::Status CheckNamespaceAndPool(const JobTables& tables, const Job& job) {
  if (!tables.HasNamespace(NamespaceOf(job.id()))) {
    return Refused("job \"", JobIdOf(job.id()),
                   "\" is in nonexistent namespace \"", NamespaceOf(job.id()),
                   "\"; create it with `jaco namespace apply`");
  }
  if (tables.HasPool(PoolOf(job))) return absl::OkStatus();
  return Refused("job \"", JobIdOf(job.id()),
                 "\" is in nonexistent node pool \"", PoolOf(job),
                 "\"; start an agent in that pool, or create it");
}

// An older `jaco apply` knows nothing of the volumes that it would drop. Only
// an explicit `network: host` turns a stack into a job without containers.
absl::Status CheckKeepsVolumes(const JobTables& tables, const Job& job) {
  const std::string why = WhyOlderFormHidesData(tables, job);
  if (why.empty() || !IsContainer(job.groups(0).tasks(0)))
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(
          "the stack uses feature level 10 and this update does not, so ", why,
          "; apply it with a `jaco` newer than 0.3.0"));
}

absl::Status CheckRegistration(const JobTables& tables,
                               const JobRegister& request,
                               uint32_t feature_level, bool compiles_patterns) {
  const JobVersion* current = tables.FindCurrent(request.job().id());
  const Job wanted = WantedJob(request, current);
  absl::Status status = compiles_patterns || !HasPatterns(wanted)
                            ? CheckJob(wanted, feature_level)
                            : CheckJob(WithoutPatterns(wanted), feature_level);
  if (!status.ok()) return status;
  if (current != nullptr) status = CheckSuccession(current->job(), wanted);
  status.Update(CheckIndex(request, current));
  status.Update(CheckKeepsVolumes(tables, wanted));
  status.Update(CheckLimits(tables, request, wanted, current));
  status.Update(CheckNamespaceAndPool(tables, wanted));
  status.Update(CheckViewBytes(tables, wanted));
  status.Update(CheckPublished(tables, wanted));
  return status;
}

absl::Status CheckScalingLimits(const Group& group, uint32_t count) {
  const ScalingPolicy& policy = group.scaling();
  if (count < policy.min()) {
    return Refused("group count was less than scaling policy minimum: ", count,
                   " < ", policy.min());
  }
  if (!group.has_scaling() || count <= policy.max()) return absl::OkStatus();
  return Refused("group count was greater than scaling policy maximum: ", count,
                 " > ", policy.max());
}

}  // namespace

absl::Status CheckCapabilities(const Job& job, const Capabilities& powers) {
  const Capabilities needed = RequiredCapabilities(job);
  if (needed.names_users() && !powers.names_users()) {
    return MakeError(
        ErrorCode::kPermissionDenied,
        "a task sets a user, which requires a privileged token (`jaco token "
        "issue --allow-privileged`) or the unix socket");
  }
  if (needed.host_access() && !powers.host_access()) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "a task uses paths, devices or privileges of its node, "
                     "which requires a privileged token (`jaco token issue "
                     "--allow-privileged`) or the unix socket");
  }
  if (needed.raw_exec() && !powers.raw_exec()) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "raw_exec tasks are not isolated, so they require an "
                     "operator token or the role raw-exec");
  }
  if (needed.reads_nodes() && !powers.reads_nodes()) {
    return MakeError(
        ErrorCode::kPermissionDenied,
        "a template lists nodes, which requires permission to read nodes");
  }
  if (needed.reads_keys() && !powers.reads_keys()) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "a template reads keys, which requires an operator's "
                     "token or a token with the role keys:root");
  }
  return absl::OkStatus();
}

absl::Status CheckOverwrite(const JobTables& tables, const Command& command) {
  if (!command.has_powers()) return absl::OkStatus();
  // At most one of the three IDs is set.
  const JobVersion* current = tables.FindCurrent(
      absl::StrCat(command.job_register().job().id(),
                   command.job_revert().job_id(), command.job_stop().job_id()));
  if (current == nullptr) return absl::OkStatus();
  const absl::Status may = CheckCapabilities(current->job(), command.powers());
  if (may.ok()) return may;
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("cannot replace or stop job \"",
                                JobIdOf(current->job().id()),
                                "\": in its current version, ", may.message()));
}

absl::Status CheckJob(const Job& job, uint32_t feature_level) {
  const std::vector<std::string> problems = ValidationErrorsOf(job);
  if (!problems.empty()) return Refused(DescribeProblems(problems));
  if (feature_level >= kDataSafetyLevel) return absl::OkStatus();
  uint32_t needed = kDataSafetyLevel;
  std::string why = job.has_multiregion() ? "multiregion" : "";
  for (const Group& group : job.groups()) {
    if (why.empty()) why = WhyLevel10IsNeeded(group);
  }
  if (why.empty() && feature_level < kContainersLevel) {
    needed = kContainersLevel;
    why = WhyLevel8IsNeeded(job);
  }
  if (why.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kConfigMismatch,
                   absl::StrCat("the job needs feature level ", needed,
                                ", the cluster is at ", feature_level, " (",
                                why, "): upgrade all servers"));
}

absl::Status CheckRegister(const JobTables& tables, const JobRegister& request,
                           uint32_t feature_level) {
  return CheckRegistration(tables, request, feature_level,
                           /*compiles_patterns=*/true);
}

absl::Status Change::CheckRequest(const JobRegister& request) const {
  return CheckRegistration(tables_, request, context_.feature_level,
                           /*compiles_patterns=*/!has_containers());
}

absl::Status Change::Register(const JobRegister& request) {
  absl::Status status = CheckRequest(request);
  // This is not part of CheckRegistration, because dry runs precede uploads.
  if (status.ok() && !command_.has_job_scale()) {
    status = tables_.blobs().CheckUploads(request.job());
  }
  if (!status.ok()) return status;
  const std::string& id = request.job().id();
  const JobVersion* current = tables_.FindCurrent(id);
  JobVersion version;
  *version.mutable_job() = WantedJob(request, current);
  version.set_stop(request.stop());
  if (current == nullptr || current->stop() != request.stop() ||
      (request.has_rollout() &&
       request.rollout().id() != tables_.FindJob(id)->rollout().id()) ||
      current->job().SerializeAsString() != version.job().SerializeAsString()) {
    if (request.has_submission())
      *version.mutable_submission() = request.submission();
    AddVersion(std::move(version));
    context_.Audit(fsm::AUDIT_TYPE_JOB_REGISTER, "job", JobLabel(id));
  } else {
    outcome_.set_unchanged(true);
  }
  AskAbout(id, command_.has_job_scale() ? "job-scaling" : "job-register");
  return absl::OkStatus();
}

void Change::AskAbout(const std::string& job_id, absl::string_view trigger) {
  const JobVersion& version = *tables_.FindCurrent(job_id);
  outcome_.set_version_index(version.index());
  if (!IsParent(version.job())) Ask(NewEvaluation(job_id, trigger));
}

void Change::AddVersion(JobVersion version, bool proven) {
  CancelDeployment(
      version.job().id(),
      version.stop() ? kJobIsStopped : "Cancelled due to newer version of job");
  version.set_index(index());
  JobRecord job;
  job.set_id(version.job().id());
  job.set_create_index(index());
  if (const JobVersion* before = tables_.FindCurrent(job.id())) {
    job = *tables_.FindJob(job.id());
    version.set_number(before->number() + 1);
    if (has_containers()) CarryOverFinishedWork(*before, version);
  }
  NoteRollout(version, job);
  job.set_modify_index(index());
  job.add_versions(index());
  version.set_stable(false);
  version.set_submit_unix_ms(now());
  version.set_job_create_index(job.create_index());
  Summarize(version, job);
  job.set_view_bytes(version.stop() ? 0
                                    : MeshViewBytes(tables_, version.job()));
  BeginWaits(version, job);
  tables_.Put(std::move(version));
  while (job.versions_size() > kVersionsKept + job.tags_size())
    DropOldestVersion(tables_, job);
  tables_.Put(std::move(job));
  BeginDeployment(*tables_.FindVersion(index()), proven);
}

absl::Status Change::StopJob(const JobStop& request) {
  const JobVersion* current = tables_.FindCurrent(request.job_id());
  if (current == nullptr) return absl::OkStatus();
  if (request.version_index() != 0 &&
      request.version_index() != current->index())
    return MakeError(ErrorCode::kConflict, "the job has changed meanwhile");
  if (!request.purge() && !current->stop()) {
    JobVersion version = *current;
    version.set_stop(true);
    AddVersion(std::move(version));
  }
  CancelDeployment(request.job_id(), kJobIsStopped);
  AskAbout(request.job_id(), "job-deregister");
  if (request.purge()) tables_.Remove(*tables_.FindJob(request.job_id()));
  if (request.purge()) RemoveClaims(&VolumeClaim::job_id, request.job_id());
  context_.Audit(fsm::AUDIT_TYPE_JOB_STOP, request.purge() ? "purged" : "job",
                 JobLabel(request.job_id()));
  return absl::OkStatus();
}

absl::Status Change::Evaluate(const JobEvaluate& request) {
  const JobVersion* current = tables_.FindCurrent(request.job_id());
  if (current == nullptr) return NoSuchJob();
  if (IsParent(current->job())) {
    return Refused(current->job().has_periodic()
                       ? "can't evaluate periodic job"
                       : "can't evaluate parameterized job");
  }
  Evaluation evaluation = NewEvaluation(request.job_id(), "job-register");
  evaluation.set_force_reschedule(request.force_reschedule());
  Ask(std::move(evaluation));
  return absl::OkStatus();
}

absl::Status Change::Revert(const JobRevert& request) {
  const JobVersion* current = tables_.FindCurrent(request.job_id());
  if (current == nullptr) return NoSuchJob();
  if (request.number() == current->number()) {
    return Refused("can't revert to current version");
  }
  const JobVersion* earlier =
      tables_.FindVersion(*tables_.FindJob(request.job_id()), request.number());
  if (earlier == nullptr)
    return NoSuchVersion(request.job_id(), request.number());
  if (request.has_prior_number() &&
      request.prior_number() != current->number()) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("Current job has version ", current->number(),
                     "; enforcing version ", request.prior_number()));
  }
  Capabilities powers = request.powers();
  // A server below level 8 sets neither the command's powers nor this one.
  if (!command_.has_powers()) powers.set_raw_exec(true);
  if (absl::Status may = CheckCapabilities(earlier->job(), powers); !may.ok()) {
    return may;
  }
  if (const std::string why = WhyOlderFormHidesData(tables_, earlier->job());
      !why.empty()) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("that version is from before feature level 10, so ", why,
                     "; run `jaco apply` with the earlier files instead"));
  }
  JobRegister again;
  *again.mutable_job() = earlier->job();
  if (earlier->has_submission())
    *again.mutable_submission() = earlier->submission();
  outcome_.set_reverted_to(request.number());
  return Register(again);
}

absl::Status Change::SetStable(const JobStable& request) {
  const JobRecord* known = tables_.FindJob(request.job_id());
  if (known == nullptr) return NoSuchJob();
  const JobVersion* version = tables_.FindVersion(*known, request.number());
  if (version == nullptr)
    return NoSuchVersion(request.job_id(), request.number());
  JobVersion marked = *version;
  marked.set_stable(request.stable());
  tables_.Put(std::move(marked));
  JobRecord job = *known;
  job.set_modify_index(index());
  tables_.Put(std::move(job));
  return absl::OkStatus();
}

absl::Status Change::Scale(const JobScale& request) {
  const JobVersion* current = tables_.FindCurrent(request.job_id());
  if (current == nullptr) {
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("job \"", JobIdOf(request.job_id()), "\" not found"));
  }
  const Group* group = FindGroup(current->job(), request.group());
  if (group == nullptr) {
    return Refused(
        absl::StrCat("task group \"", request.group(),
                     "\" specified for scaling does not exist in job"));
  }
  if (current->stop()) return Refused("a stopped job cannot be scaled");
  const Deployment* deployment = tables_.FindDeployment(*current);
  if (deployment != nullptr && IsActive(*deployment)) {
    return Refused("job scaling blocked due to active deployment");
  }
  if (absl::Status status = CheckScalingLimits(*group, request.count());
      !status.ok()) {
    return status;
  }
  Scaling scaling;
  scaling.set_group(request.group());
  scaling.set_unix_ms(now());
  scaling.set_previous_count(group->count());
  scaling.set_count(request.count());
  scaling.set_message(request.message());
  scaling.set_index(index());
  if (request.message().size() > kEventBytesMax) {
    return Refused(
        absl::StrCat("the message is longer than ", kEventBytesMax, " bytes"));
  }
  JobRegister again;
  *again.mutable_job() = current->job();
  for (Group& one : *again.mutable_job()->mutable_groups()) {
    if (one.name() != request.group()) continue;
    // Without `may_complete`, the service would run again after each exit.
    if (context_.feature_level >= kDataSafetyLevel && request.count() > 0 &&
        IsStoppedForRerun(one))
      MarkStarted(one);
    one.set_count(request.count());
  }
  again.set_enforce_index(request.has_version_index());
  again.set_version_index(request.version_index());
  if (absl::Status status = Register(again); !status.ok()) return status;
  JobRecord job = *tables_.FindJob(request.job_id());
  job.set_modify_index(index());
  *job.add_scalings() = std::move(scaling);
  if (job.scalings_size() > kScalingsKept)
    job.mutable_scalings()->DeleteSubrange(0, 1);
  tables_.Put(std::move(job));
  return absl::OkStatus();
}

}  // namespace jaco::jobs
