// Operators register, stop and evaluate jobs.

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"
#include "jaco/jobs/state/change.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/jobs/validate.h"

namespace jaco::jobs {
namespace {

uint64_t CountOf(const Job& job) {
  uint64_t count = 0;
  for (const Group& group : job.groups()) count += group.count();
  return count;
}

Job WantedJob(const JobRegister& wish, const JobVersion* current) {
  Job job = wish.job();
  if (!wish.preserve_counts() || current == nullptr) return job;
  for (Group& group : *job.mutable_groups()) {
    const Group* before = FindGroup(current->job(), group.name());
    if (before != nullptr) group.set_count(before->count());
  }
  return job;
}

absl::Status CheckIndex(const JobRegister& wish, const JobVersion* current) {
  const uint64_t is = current == nullptr ? 0 : current->index();
  if (!wish.enforce_index() || wish.version_index() == is) {
    return absl::OkStatus();
  }
  std::string why =
      absl::StrCat("job exists with conflicting job modify index: ", is);
  if (is == 0) why = "job does not exist";
  if (wish.version_index() == 0) why = "job already exists";
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("Enforcing job modify index ",
                                wish.version_index(), ": ", why));
}

absl::Status CheckLimits(const JobTables& tables, const JobRegister& wish,
                         const Job& wanted, const JobVersion* current) {
  const auto too_large = [](const auto&... words) {
    return MakeError(ErrorCode::kTooLarge, absl::StrCat(words...));
  };
  if (wish.submission().ByteSizeLong() > kSubmissionBytesMax) {
    return too_large("the job's source is larger than ", kSubmissionBytesMax,
                     " bytes");
  }
  if (current == nullptr && tables.jobs().size() >= kJobsMax) {
    return too_large("there are ", kJobsMax, " jobs already");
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

}  // namespace

absl::Status CheckRegister(const JobTables& tables, const JobRegister& wish) {
  const JobVersion* current = tables.FindCurrent(wish.job().id());
  const Job wanted = WantedJob(wish, current);
  const std::vector<std::string> problems = ProblemsOf(wanted);
  if (!problems.empty()) {
    return MakeError(ErrorCode::kValidationFailed, DescribeProblems(problems));
  }
  if (current != nullptr && current->job().type() != wish.job().type()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("cannot update job from type \"",
                     TypeName(current->job().type()), "\" to \"",
                     TypeName(wish.job().type()), "\"; purge it first"));
  }
  absl::Status status = CheckIndex(wish, current);
  status.Update(CheckLimits(tables, wish, wanted, current));
  return status;
}

absl::Status Change::Register(const JobRegister& wish) {
  if (absl::Status status = CheckRegister(tables_, wish); !status.ok()) {
    return status;
  }
  const std::string& id = wish.job().id();
  const JobVersion* current = tables_.FindCurrent(id);
  JobVersion version;
  *version.mutable_job() = WantedJob(wish, current);
  if (current == nullptr || current->stop() ||
      current->job().SerializeAsString() != version.job().SerializeAsString()) {
    if (wish.has_submission())
      *version.mutable_submission() = wish.submission();
    AddVersion(std::move(version));
    context_.Audit(fsm::AUDIT_TYPE_JOB_REGISTER, "job", id);
  }
  Ask(NewEvaluation(id, "job-register"));
  return absl::OkStatus();
}

void Change::AddVersion(JobVersion version) {
  JobRecord job;
  job.set_id(version.job().id());
  job.set_create_index(index());
  if (const JobVersion* before = tables_.FindCurrent(job.id())) {
    job = *tables_.FindJob(job.id());
    version.set_number(before->number() + 1);
  }
  job.set_modify_index(index());
  job.add_versions(index());
  if (job.versions_size() > kVersionsKept) {
    job.mutable_versions()->erase(job.versions().begin());
  }
  version.set_index(index());
  version.set_submit_unix_ms(now());
  version.set_job_create_index(job.create_index());
  tables_.Put(std::move(version));
  tables_.Put(std::move(job));
}

absl::Status Change::StopJob(const JobStop& wish) {
  const JobVersion* current = tables_.FindCurrent(wish.job_id());
  if (current == nullptr) return absl::OkStatus();
  if (!wish.purge() && !current->stop()) {
    JobVersion version = *current;
    version.set_stop(true);
    AddVersion(std::move(version));
  }
  Ask(NewEvaluation(wish.job_id(), "job-deregister"));
  if (wish.purge()) tables_.Remove(*tables_.FindJob(wish.job_id()));
  context_.Audit(fsm::AUDIT_TYPE_JOB_STOP, wish.purge() ? "purged" : "job",
                 wish.job_id());
  return absl::OkStatus();
}

absl::Status Change::Evaluate(const JobEvaluate& wish) {
  if (tables_.FindJob(wish.job_id()) == nullptr) {
    return MakeError(ErrorCode::kNotFound, "job not found");
  }
  Evaluation evaluation = NewEvaluation(wish.job_id(), "job-register");
  evaluation.set_force_reschedule(wish.force_reschedule());
  Ask(std::move(evaluation));
  return absl::OkStatus();
}

}  // namespace jaco::jobs
