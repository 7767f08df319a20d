#include "jaco/jobs/http/route_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/net/api/nomad_paths.h"

namespace jaco::net {
namespace {

// The caller is already authorized for the route, so a permission error is
// about the job itself. Include the reason in the response.
void FailChange(Answer& answer, const absl::Status& status, int refusals) {
  if (answer.asker().wants_json) return answer.Fail(status);
  if (CodeOf(status) == ErrorCode::kValidationFailed) {
    return answer.Fail(status, refusals);
  }
  if (CodeOf(status) != ErrorCode::kPermissionDenied) {
    return answer.Fail(status);
  }
  answer.Send(
      PlainText(403, absl::StrCat(status.message(), ": Permission denied")));
}

}  // namespace

server::Jobs* JobsOf(RouteCall& call) {
  auto* const jobs = call.services().Find<server::Jobs>();
  if (jobs == nullptr) call.answer.Fail(NotFound("this server has no jobs"));
  return jobs;
}

void AnswerRead(RouteCall call, server::JobTopic topic, Show show) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  // Accept ?filter when listing a service's instances, because those routes
  // parse the filter themselves.
  const auto wait = topic.kind == Topic::kService && !topic.id.empty()
                        ? WaitBesideFilter(call)
                        : WaitOf(call);
  if (!wait.ok()) return call.answer.Fail(wait.status());
  jobs->Await(std::move(topic), wait->after, wait->limit, wait->stale,
              AfterWait(std::move(call), [jobs, show = std::move(show)](
                                             const server::Caller&) mutable {
                return show(*jobs);
              }));
}

void AnswerConstant(RouteCall call, server::JobTopic topic,
                    absl::string_view body) {
  AnswerRead(std::move(call), std::move(topic),
             [body = std::string(body)](server::Jobs&) {
               return HttpResponse{.body = body};
             });
}

void AnswerChange(RouteCall call, jobs::Command command, EncodeOutcome encode,
                  int refusals) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->Change(
      call.caller, std::move(command),
      [answer = std::move(call.answer), encode = std::move(encode),
       refusals](const absl::StatusOr<jobs::Outcome>& outcome) mutable {
        if (!outcome.ok())
          return FailChange(answer, outcome.status(), refusals);
        answer.Send(Changed(outcome->index(), encode(*outcome)));
      });
}

void ChangeJob(RouteCall call, jobs::Command command,
               std::vector<std::string> warnings, int refusals) {
  AnswerChange(
      std::move(call), std::move(command),
      [warnings = std::move(warnings)](const jobs::Outcome& outcome) {
        return EncodeJobOutcome(outcome, warnings);
      },
      refusals);
}

}  // namespace jaco::net
