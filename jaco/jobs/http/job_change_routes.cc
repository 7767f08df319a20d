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

namespace jaco::jobs::http {
namespace {

template <DecodeChange kDecode>
void ChangeOfJob(net::RouteCall call) {
  absl::Status status = net::CheckText(call.argument);
  auto command = kDecode(call.argument, call.body);
  status.Update(command.status());
  if (!status.ok()) return call.answer.Fail(status);
  ChangeJob(std::move(call), *std::move(command));
}

void Dispatch(net::RouteCall call) {
  const std::string token = call.query.First("idempotency_token").value_or("");
  absl::Status status = net::CheckText(call.argument);
  status.Update(net::CheckText(token));
  auto command = DecodeDispatch(call.argument, call.body);
  status.Update(command.status());
  if (!status.ok()) return call.answer.Fail(status);
  command->mutable_job_dispatch()->set_idempotency_token(token);
  ChangeJob(std::move(call), *std::move(command));
}

// Handles a scaling request without a count, which autoscalers send to report
// that they changed nothing.
net::Shown LeaveCount(const JobTables& tables, const ScaleRequest& request) {
  const JobScale& scale = request.scale;
  const JobVersion* const current = tables.FindCurrent(scale.job_id());
  if (current == nullptr) {
    return net::NotFound(absl::StrCat(
        "job ", net::QuotedForMessage(JobIdOf(scale.job_id())), " not found"));
  }
  if (FindGroup(current->job(), scale.group()) == nullptr) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("task group ", net::QuotedForMessage(scale.group()),
                     " specified for scaling does not exist in job"));
  }
  Outcome outcome;
  outcome.set_index(current->index());
  outcome.set_version_index(current->index());
  outcome.set_unchanged(true);
  return net::HttpResponse{.body = EncodeJobOutcome(outcome, request.warnings)};
}

void Scale(net::RouteCall call) {
  absl::Status status = net::CheckText(call.argument);
  auto request = DecodeScale(call.argument, call.body);
  status.Update(request.status());
  if (!status.ok()) return call.answer.Fail(status);
  if (request->has_count) {
    Command command;
    *command.mutable_job_scale() = std::move(request->scale);
    return ChangeJob(std::move(call), std::move(command),
                     std::move(request->warnings), /*refusals=*/0);
  }
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  JobTopic topic{Topic::kJob, call.argument};
  jobs->Await(std::move(topic), 0, Duration(), /*stale=*/false,
              net::AfterWait(
                  std::move(call),
                  [jobs, request = *std::move(request)](const server::Caller&) {
                    return LeaveCount(jobs->tables(), request);
                  }));
}

constexpr net::Route kChangeRoutes[] = {
    net::PutRoute("/v1/job/{id...}/revert", OfJob<ChangeOfJob<DecodeRevert>>,
                  net::Access::kRevertJobs),
    net::PutRoute("/v1/job/{id...}/stable", OfJob<ChangeOfJob<DecodeStable>>,
                  net::Access::kMarkJobs),
    net::PutRoute("/v1/job/{id...}/scale", OfJob<Scale>,
                  net::Access::kScaleJobs),
    net::PutRoute("/v1/job/{id...}/dispatch", OfJob<Dispatch>,
                  net::Access::kDispatchJobs),
    net::PutRoute("/v1/job/{id...}/periodic/force",
                  OfJob<ChangeOfJob<DecodeForce>>, net::Access::kLaunchJobs),
};

}  // namespace

absl::Span<const net::Route> RoutesOfJobChanges() { return kChangeRoutes; }

}  // namespace jaco::jobs::http
