#include "jaco/net/api/nomad_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/go_duration.h"
#include "jaco/base/rare.h"
#include "jaco/base/unicode.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/net/api/route_table.h"
#include "jaco/server/permissions.h"
#include "jaco/server/request_gate.h"

namespace jaco::net {
namespace {

constexpr Duration kWaitDefault = Seconds(300);

// Longer names are cut off in messages.
constexpr size_t kQuotedBytesMax = 128;
constexpr size_t kNamespaceBytesMax = 128;

HttpResponse JobError(const absl::Status& status, const ClientTraits& asker) {
  HttpResponse response = kNomadPaths.error(status, asker);
  // Nomad's clients take a 404 to mean that the requested object does not
  // exist.
  if (CodeOf(status) == ErrorCode::kNotFound) {
    response.status = 404;
  }
  // See fsm::CheckModifyIndex. Other conflicts keep Nomad's status.
  if (CodeOf(status) == ErrorCode::kConflict &&
      absl::StartsWith(status.message(), "cas is ")) {
    response.status = 409;
  }
  return response;
}

absl::Status CheckJobQuery(const Query& query) {
  return CheckNamespace(RequestedNamespace(query));
}

}  // namespace

const PathFamily kJobPaths = {.name = "nomad",
                              .error = JobError,
                              .wrong_method = "Invalid method",
                              .check = CheckJobQuery,
                              .waits_for_leader = true};

absl::Span<const Route> WithPosts(
    std::initializer_list<absl::Span<const Route>> parts) {
  std::vector<Route> all;
  for (const absl::Span<const Route> part : parts) {
    for (const Route& route : part) {
      all.push_back(route);
      if (route.method == "PUT") all.emplace_back(route).method = "POST";
    }
  }
  // Use a plain array, which stays reachable through the span. A leaked vector
  // object would have no pointer to it, so LeakSanitizer would report it.
  Route* const kept = new Route[all.size()];
  std::copy(all.begin(), all.end(), kept);
  return {kept, all.size()};
}

absl::Status NotFound(absl::string_view message) {
  return MakeError(ErrorCode::kNotFound, message);
}

absl::Status NotSupportedYet(absl::string_view what) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(what, " is not supported yet"));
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
  const Query& query = call.query;
  if (!call.handles_filter && !query.First("filter").value_or("").empty()) {
    return NotSupportedYet("`filter` on this endpoint");
  }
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
    wait.limit =
        std::min(Nanoseconds(absl::ToInt64Nanoseconds(*limit)), kRouteWaitMax);
  }
  return wait;
}

server::Reply<uint64_t> AfterWait(
    RouteCall call, absl::AnyInvocable<Shown(const server::Caller&)> show) {
  return [gate = &call.Get<server::RequestGate>(), stale = call.stale,
          caller = call.caller, name_space = RequestedNamespace(call.query),
          access = call.access, show = std::move(show),
          answer = std::move(call.answer)](
             const absl::StatusOr<uint64_t>& index) mutable {
    if (!index.ok()) return answer.Fail(index.status());
    auto now = gate->Reauthenticate(caller);
    if (now.ok()) *now = InAnyJob(*now, name_space);
    const absl::Status may =
        now.ok() ? CheckAccess(access, *now) : now.status();
    if (!may.ok()) {
      JACO_RARE("api: a caller loses access during a query");
    }
    if (!may.ok()) return answer.Fail(may);
    Shown shown = show(*now);
    HttpResponse response = shown.ok()
                                ? *std::move(shown)
                                : JobError(shown.status(), answer.asker());
    const bool led = !stale || gate->KnowsLeader();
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

std::string RequestedNamespace(const Query& query) {
  const std::string name = query.First("namespace").value_or("");
  return name.empty() ? "default" : name;
}

std::string SingleNamespace(const Query& query) {
  const std::string name = RequestedNamespace(query);
  return name == server::kAllNamespaces ? "default" : name;
}

server::Caller CallerOfRequest(const server::Caller& caller, const Route* route,
                               absl::string_view target) {
  if (caller.rights == nullptr || route == nullptr) return caller;
  // A submitted job may name its own namespace, which the handler checks.
  if (route->access == Access::kRegisterJobs ||
      route->access == Access::kPlanJobs) {
    return InNamespace(caller, server::kAllNamespaces);
  }
  const auto query = Query::Of(target);
  if (!query.ok() || !CheckJobQuery(*query).ok()) return caller;
  return InAnyJob(caller, RequestedNamespace(*query));
}

absl::Status CheckNamespace(absl::string_view name) {
  const auto is_valid = [](char c) {
    return absl::ascii_isalnum(c) || c == '-';
  };
  if (name == server::kAllNamespaces || (name.size() <= kNamespaceBytesMax &&
                                         std::ranges::all_of(name, is_valid))) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("invalid namespace ", QuotedForMessage(name),
                                ": a name has up to ", kNamespaceBytesMax,
                                " letters, digits and dashes"));
}

std::string QuotedForMessage(absl::string_view text) {
  return absl::StrCat("\"", absl::CHexEscape(text.substr(0, kQuotedBytesMax)),
                      "\"");
}

}  // namespace jaco::net
