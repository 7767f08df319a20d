#include "jaco/regions/multiregion/job_copies.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/auth/session/global_secret.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/job_region.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/service/job_authorizer.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/regions/multiregion/decision.h"
#include "jaco/server/crypto/token.h"
#include "jaco/server/permissions.h"

namespace jaco::regions {
namespace {

constexpr char kCopyCall[] = "multiregion_copy";
// A region that has nothing to do with a job must not delay it for long.
constexpr Duration kOptionalCallTimeout = Seconds(1);

const std::string& JobIdOfCall(const CopyCall& call) {
  return call.has_job_stop() ? call.job_stop().job_id()
                             : call.job_register().job().id();
}

absl::Status CheckCopyAccess(const server::Caller& caller,
                             const CopyCall& call) {
  if (caller.read_only)
    return MakeError(ErrorCode::kPermissionDenied, "the token is read-only");
  const std::string& key = JobIdOfCall(call);
  absl::Status status = jobs::http::CheckJobAccess(
      call.has_job_stop() ? net::Access::kStopJobs : net::Access::kRegisterJobs,
      caller, key);
  if (call.job_stop().purge()) {
    status.Update(
        jobs::http::CheckJobAccess(net::Access::kPurgeJobs, caller, key));
  }
  return status;
}

// The region that received the job may run another build.
absl::Status CheckSubmittedJob(const jobs::Job& job, absl::string_view region) {
  jobs::Job known = job;
  known.DiscardUnknownFields();
  if (known.ByteSizeLong() != job.ByteSizeLong()) {
    return MakeError(ErrorCode::kConfigMismatch,
                     "the job has settings that this region's servers do not "
                     "know; upgrade them");
  }
  if (jobs::FindRegion(job, region) == nullptr || job.is_in_region() ||
      !job.parent_id().empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the job is not meant for this region");
  }
  const std::vector<std::string> problems = jobs::ValidationErrorsOf(job);
  if (problems.empty()) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   jobs::DescribeProblems(problems));
}

CopyResult DescribeCopy(const jobs::JobTables& tables, const std::string& id) {
  CopyResult result;
  const jobs::JobVersion* const current = tables.FindCurrent(id);
  if (current == nullptr) return result;
  if (const jobs::JobRecord& job = *tables.FindJob(id); job.has_rollout())
    *result.mutable_rollout() = job.rollout();
  result.set_version_index(current->index());
  result.set_next_version_number(current->number() + 1);
  result.set_is_stopped(current->stop());
  return result;
}

bool CopyIsUpToDate(const jobs::JobTables& tables, const jobs::Job& job) {
  const Progress progress = ProgressOfJob(tables, job.id());
  const jobs::JobVersion* const current = tables.FindCurrent(job.id());
  return current != nullptr &&
         progress.rollout().version_index() == current->index() &&
         progress.status() != jobs::DEPLOYMENT_STATUS_FAILED &&
         progress.status() != jobs::DEPLOYMENT_STATUS_CANCELLED &&
         current->job().SerializeAsString() == job.SerializeAsString();
}

}  // namespace

JobCopies::JobCopies(server::NodeHandle* node, RegionCalls* calls,
                     jobs::Jobs* jobs, const server::Tokens* tokens,
                     server::AccessOptions access)
    : node_(node),
      calls_(calls),
      jobs_(jobs),
      tokens_(tokens),
      access_(access) {
  calls->Handle(kCopyCall, [this](const Region&, absl::string_view payload,
                                  RegionCalls::Reply reply) {
    Serve(payload, [reply = std::move(reply)](
                       const absl::StatusOr<CopyResult>& result) mutable {
      if (!result.ok()) return reply(result.status());
      reply(result->SerializeAsString());
    });
  });
}

void JobCopies::Change(const server::Caller& caller, const std::string& region,
                       CopyCall call, bool is_optional, Reply reply) {
  if (region == calls_->region())
    return Run(caller, std::move(call), std::move(reply));
  std::string token = server::GlobalTokenOf(node_->state(), caller);
  if (calls_->Find(region).ok() && token.empty()) {
    return node_->Refuse(
        MakeError(
            ErrorCode::kPermissionDenied,
            caller.token_hash.empty()
                ? "the unix socket and passwords give no access to other "
                  "regions; use `--server` with a global token"
                : "only a global token can change a job in another region"),
        std::move(reply));
  }
  if (!is_optional) call.set_token(std::move(token));
  calls_->Call(region, kCopyCall, call.SerializeAsString(),
               is_optional ? kOptionalCallTimeout : RegionCalls::kTimeout,
               [reply = std::move(reply)](
                   const absl::StatusOr<std::string>& response) mutable {
                 CopyResult result;
                 absl::Status status = response.ok()
                                           ? ParsePayload(*response, &result)
                                           : response.status();
                 if (!status.ok()) return reply(std::move(status));
                 reply(std::move(result));
               });
}

void JobCopies::Serve(absl::string_view payload, Reply reply) {
  CopyCall call;
  if (absl::Status status = ParsePayload(payload, &call); !status.ok())
    return reply(std::move(status));
  Run(std::nullopt, std::move(call), std::move(reply));
}

void JobCopies::Run(std::optional<server::Caller> caller, CopyCall call,
                    Reply reply) {
  jobs::JobTopic topic{jobs::JobTopic::Kind::kJob, JobIdOfCall(call)};
  jobs_->Await(
      std::move(topic), 0, Duration(), /*stale=*/false,
      [this, caller = std::move(caller), call = std::move(call),
       reply = std::move(reply)](const absl::StatusOr<uint64_t>& read) mutable {
        if (!read.ok()) return reply(read.status());
        if (caller) return Execute(*caller, call, std::move(reply));
        const std::string& key = JobIdOfCall(call);
        const bool only_asks =
            call.token().empty() && call.is_dry_run() && call.has_job_stop();
        const auto bearer = BearerOfGlobalToken(call.token());
        if (!bearer.ok() && !only_asks) return reply(bearer.status());
        // A job that was submitted to this region alone is not a copy.
        if (call.has_job_stop() &&
            !ProgressOfJob(jobs_->tables(), key).has_rollout())
          return reply(CopyResult());
        if (only_asks) return reply(DescribeCopy(jobs_->tables(), key));
        Execute(
            server::InJob(*bearer, jobs::NamespaceOf(key), jobs::JobIdOf(key)),
            call, std::move(reply));
      });
}

absl::StatusOr<server::Caller> JobCopies::BearerOfGlobalToken(
    const std::string& secret) const {
  const std::string hash = server::HashToken(secret);
  if (!server::IsGlobalToken(node_->state(), hash)) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "the token is not a global token of this region");
  }
  auto bearer = tokens_->Reauthorize({.token_hash = hash});
  if (bearer.ok()) return bearer;
  return MakeError(ErrorCode::kPermissionDenied, bearer.status().message());
}

// Returns the command for this region, or the error with which it would fail.
absl::StatusOr<jobs::Command> JobCopies::Prepare(const server::Caller& caller,
                                                 const CopyCall& call,
                                                 CopyResult& result) const {
  if (!node_->state().Has(fsm::Feature::kRegions)) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        absl::StrCat("multiregion jobs need feature level ",
                     static_cast<uint32_t>(fsm::Feature::kRegions),
                     ", the region is at ", node_->state().feature_level(),
                     ": upgrade all its servers"));
  }
  absl::Status status = CheckCopyAccess(caller, call);
  if (status.ok() && !call.has_job_stop())
    status = CheckSubmittedJob(call.job_register().job(), calls_->region());
  if (!status.ok()) return status;
  const jobs::JobTables& tables = jobs_->tables();
  jobs::Command command;
  if (call.has_job_stop()) {
    *command.mutable_job_stop() = call.job_stop();
  } else {
    jobs::JobRegister& request = *command.mutable_job_register() =
        call.job_register();
    std::vector<std::string> warnings;
    jobs::http::CompleteJob(*jobs_, calls_->region(), *request.mutable_job(),
                            warnings);
    result.mutable_warnings()->Add(warnings.begin(), warnings.end());
    result.set_is_up_to_date(CopyIsUpToDate(tables, request.job()));
    status =
        jobs::CheckRegister(tables, request, node_->state().feature_level());
    status.Update(tables.blobs().CheckUploads(request.job()));
  }
  command.DiscardUnknownFields();
  jobs::Command checked = command;
  status.Update(
      jobs::AuthorizeJobCommand(node_->state(), access_, caller, checked));
  status.Update(jobs::CheckOverwrite(tables, checked));
  if (!status.ok()) return status;
  return command;
}

void JobCopies::Execute(const server::Caller& caller, const CopyCall& call,
                        Reply reply) {
  CopyResult result = DescribeCopy(jobs_->tables(), JobIdOfCall(call));
  absl::StatusOr<jobs::Command> command = Prepare(caller, call, result);
  if (!command.ok()) return reply(command.status());
  if (call.is_dry_run() && !command->job_register().job().has_periodic())
    return reply(std::move(result));
  if (call.is_dry_run()) {
    // Only the service knows whether this region has the job's time zone.
    return jobs_->DryRun(
        command->job_register().job(),
        [result = std::move(result), reply = std::move(reply)](
            const absl::StatusOr<jobs::DryRunResult>& plan) mutable {
          plan.ok() ? reply(std::move(result)) : reply(plan.status());
        });
  }
  jobs_->Change(caller, *std::move(command),
                [result = std::move(result), reply = std::move(reply)](
                    const absl::StatusOr<jobs::Outcome>& outcome) mutable {
                  if (!outcome.ok()) return reply(outcome.status());
                  *result.mutable_outcome() = *outcome;
                  reply(std::move(result));
                });
}

}  // namespace jaco::regions
