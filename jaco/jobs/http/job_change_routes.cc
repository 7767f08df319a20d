#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/changes_json.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::net {
namespace {

template <DecodeChange kDecode>
void ChangeOfJob(RouteCall call) {
  absl::Status status = CheckText(call.argument);
  auto command = kDecode(call.argument, call.body);
  status.Update(command.status());
  if (!status.ok()) return call.answer.Fail(status);
  ChangeJob(std::move(call), *std::move(command));
}

void Dispatch(RouteCall call) {
  const std::string token = call.query.First("idempotency_token").value_or("");
  absl::Status status = CheckText(call.argument);
  status.Update(CheckText(token));
  auto command = DecodeDispatch(call.argument, call.body);
  status.Update(command.status());
  if (!status.ok()) return call.answer.Fail(status);
  command->mutable_job_dispatch()->set_idempotency_token(token);
  ChangeJob(std::move(call), *std::move(command));
}

// Handles a scaling request without a count, which autoscalers send to report
// that they changed nothing.
Shown LeaveCount(const jobs::JobTables& tables, const ScaleRequest& request) {
  const jobs::JobScale& scale = request.scale;
  const jobs::JobVersion* const current = tables.FindCurrent(scale.job_id());
  if (current == nullptr) {
    return NotFound(absl::StrCat(
        "job ", QuotedForMessage(jobs::JobIdOf(scale.job_id())), " not found"));
  }
  if (jobs::FindGroup(current->job(), scale.group()) == nullptr) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("task group ", QuotedForMessage(scale.group()),
                     " specified for scaling does not exist in job"));
  }
  jobs::Outcome outcome;
  outcome.set_index(current->index());
  outcome.set_version_index(current->index());
  outcome.set_unchanged(true);
  return HttpResponse{.body = EncodeJobOutcome(outcome, request.warnings)};
}

void Scale(RouteCall call) {
  absl::Status status = CheckText(call.argument);
  auto request = DecodeScale(call.argument, call.body);
  status.Update(request.status());
  if (!status.ok()) return call.answer.Fail(status);
  if (request->has_count) {
    jobs::Command command;
    *command.mutable_job_scale() = std::move(request->scale);
    return ChangeJob(std::move(call), std::move(command),
                     std::move(request->warnings), /*refusals=*/0);
  }
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  server::JobTopic topic{Topic::kJob, call.argument};
  jobs->Await(std::move(topic), 0, Duration(), /*stale=*/false,
              AfterWait(std::move(call), [jobs, request = *std::move(request)](
                                             const server::Caller&) {
                return LeaveCount(jobs->tables(), request);
              }));
}

constexpr Route kChangeRoutes[] = {
    PutRoute("/v1/job/{id...}/revert", OfJob<ChangeOfJob<DecodeRevert>>,
             Access::kRevertJobs),
    PutRoute("/v1/job/{id...}/stable", OfJob<ChangeOfJob<DecodeStable>>,
             Access::kMarkJobs),
    PutRoute("/v1/job/{id...}/scale", OfJob<Scale>, Access::kScaleJobs),
    PutRoute("/v1/job/{id...}/dispatch", OfJob<Dispatch>,
             Access::kDispatchJobs),
    PutRoute("/v1/job/{id...}/periodic/force", OfJob<ChangeOfJob<DecodeForce>>,
             Access::kLaunchJobs),
};

}  // namespace

absl::Span<const Route> RoutesOfJobChanges() { return kChangeRoutes; }

}  // namespace jaco::net
