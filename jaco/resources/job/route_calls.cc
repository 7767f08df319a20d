#include "jaco/resources/job/route_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/net/sansio/nomad_paths.h"
#include "jaco/net/sansio/operator_json.h"
#include "jaco/resources/job/job_json.h"
#include "jaco/resources/job/requests_json.h"
#include "jaco/resources/token/tokens.h"

namespace jaco::net {
namespace {

constexpr Duration kWaitDefault = Seconds(300);

HttpResponse JobError(const absl::Status& status, const Asker& asker) {
  HttpResponse response = kNomadPaths.error(status, asker);
  // Nomad's clients take a 404 for the absence of the thing that they ask for.
  if (CodeOf(status) == ErrorCode::kNotFound &&
      status.message() != "No path to region") {
    response.status = 404;
  }
  return response;
}

absl::Status CheckJobQuery(const Query& query) {
  absl::Status status = kNomadPaths.check(query);
  status.Update(CheckNamespace(query.First("namespace").value_or("")));
  return status;
}

// The caller has passed the route, so a denial is about the job and says why.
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

absl::StatusOr<server::Wait> WaitBesideFilter(const RouteCall& call) {
  const Query& query = call.query;
  server::Wait wait{.limit = kWaitDefault, .stale = call.stale};
  const std::string index = query.First("index").value_or("");
  if (!index.empty() && !absl::SimpleAtoi(index, &wait.after)) {
    return MakeError(ErrorCode::kValidationFailed, "Invalid index");
  }
  const std::string text = query.First("wait").value_or("");
  if (text.empty()) return wait;
  const auto limit = ParseGoDuration(text);
  if (!limit.ok()) {
    return MakeError(ErrorCode::kValidationFailed, "Invalid wait time");
  }
  if (*limit > absl::ZeroDuration()) {
    wait.limit = std::min(Nanoseconds(absl::ToInt64Nanoseconds(*limit)),
                          server::Jobs::kWaitMax);
  }
  return wait;
}

}  // namespace

const PathFamily kJobPaths = {.name = "nomad",
                              .error = JobError,
                              .wrong_method = "Invalid method",
                              .check = CheckJobQuery};

absl::Span<const Route> WithPosts(
    std::initializer_list<absl::Span<const Route>> parts) {
  auto* const all = new std::vector<Route>;
  for (const absl::Span<const Route> part : parts) {
    for (const Route& route : part) {
      all->push_back(route);
      if (route.method == "PUT") all->emplace_back(route).method = "POST";
    }
  }
  return *all;
}

server::Jobs* JobsOf(RouteCall& call) {
  auto* const jobs = call.api().Find<server::Jobs>();
  if (jobs == nullptr) call.answer.Fail(NotFound("this server has no jobs"));
  return jobs;
}

absl::Status NotFound(absl::string_view message) {
  return MakeError(ErrorCode::kNotFound, message);
}

absl::Status NotSupportedYet(absl::string_view what) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(what, " is not supported yet"));
}

absl::Status RefuseFlag(const RouteCall& call, const std::string& name) {
  absl::Status status;
  if (!FlagOf(call, name, &status)) return status;
  return NotSupportedYet(absl::StrCat("`", name, "`"));
}

absl::Status CheckText(const std::string& name) {
  if (IsUtf8(name)) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(QuotedForMessage(name), " is not UTF-8"));
}

void FailAsServer(Answer& answer, const absl::Status& status) {
  answer.Fail(status, answer.asker().wants_json ? 0 : 500);
}

bool FlagOf(const RouteCall& call, const std::string& name,
            absl::Status* status) {
  const auto flag = call.query.Flag(name);
  status->Update(flag.status());
  return flag.value_or(false);
}

absl::StatusOr<server::Wait> WaitOf(const RouteCall& call) {
  // The list of jobs reads its filter itself.
  if (call.access != Access::kListJobs &&
      !call.query.First("filter").value_or("").empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "`filter` is not supported yet; lists take `prefix`, and "
                     "evaluations `job` and `status`");
  }
  return WaitBesideFilter(call);
}

server::Reply<uint64_t> AfterWait(
    RouteCall call, absl::AnyInvocable<Shown(const server::Caller&)> show) {
  return [api = &call.api(), stale = call.stale, caller = call.caller,
          access = call.access, show = std::move(show),
          answer = std::move(call.answer)](
             const absl::StatusOr<uint64_t>& index) mutable {
    if (!index.ok()) return answer.Fail(index.status());
    const auto* const tokens = api->Find<server::Tokens>();
    const auto now = tokens == nullptr ? caller : tokens->JudgeAgain(caller);
    const absl::Status may =
        now.ok() ? CheckAccess(access, *now) : now.status();
    if (!may.ok()) return answer.Fail(may);
    Shown shown = show(*now);
    HttpResponse response = shown.ok()
                                ? *std::move(shown)
                                : JobError(shown.status(), answer.asker());
    const bool led = !stale || !api->Status().leader.empty();
    response.headers.emplace_back("X-Nomad-Index", absl::StrCat(*index));
    response.headers.emplace_back("X-Nomad-KnownLeader",
                                  led ? "true" : "false");
    response.headers.emplace_back("X-Nomad-LastContact", "0");
    answer.Send(std::move(response));
  };
}

HttpResponse Changed(uint64_t index, std::string body) {
  return {.body = std::move(body),
          .headers = {{"X-Nomad-Index", absl::StrCat(index)}}};
}

void AnswerRead(RouteCall call, server::JobTopic topic, Show show) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  // The lists of one service's instances read their filter themselves.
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
