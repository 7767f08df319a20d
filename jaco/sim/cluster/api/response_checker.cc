#include "jaco/sim/cluster/api/response_checker.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/route_rules.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim::api {
namespace {

// A longer list is streamed, and need not show a single state.
constexpr size_t kConsistentListBytes = size_t{128} << 10;

bool IsPredictable(const Exchange& exchange) {
  const ServerSample& before = exchange.before;
  const ServerSample& after = exchange.after;
  if (!before.member || !after.member || before.starts != after.starts ||
      before.id != after.id || exchange.disturbed ||
      IsUnavailable(exchange.response)) {
    return false;
  }
  if (exchange.plan.can_block &&
      exchange.response.body.size() >= kConsistentListBytes) {
    return false;
  }
  if (WallClockJumped(before, after)) return false;
  // A server that has just started looks up tokens and members in its whole
  // log, whose end may never be committed.
  return before.caught_up ||
         (exchange.plan.request.local && !exchange.plan.shows_raft);
}

std::vector<Principal> CallersDuring(const Exchange& exchange,
                                     const StateHistory& history,
                                     const AccessModel& access) {
  const CallPlan& plan = exchange.plan;
  if (plan.request.local) return {Principal::Local()};
  const bool local_check = plan.stale || plan.rule->Is(RouteRule::kLocalRead);
  // All rows are in the default namespace.
  const std::string name_space =
      plan.name_space == "*" ? "default" : plan.name_space;
  std::vector<Principal> callers;
  AnyState(
      history,
      local_check ? exchange.before.applied : exchange.before.committed,
      exchange.after.committed, [&](const StateAt& state) {
        callers.push_back(access.Identify(plan.request.token, state,
                                          exchange.after.unix_ms, name_space));
        if (callers.back().status == Principal::Status::kExpired) {
          callers.push_back(access.Identify(
              plan.request.token, state, exchange.before.unix_ms, name_space));
        }
        return false;
      });
  return callers;
}

// A caller with access to other namespaces may ask about all of them, but must
// get no row.
Expected RefusalOfValid(const Exchange& exchange, const Principal& caller) {
  const RouteRule& rule = *exchange.plan.rule;
  if (exchange.plan.name_space != "*" ||
      absl::StartsWith(rule.path(), "/v1/job/") ||
      !caller.anywhere.contains(std::string(rule.access))) {
    return Denied(rule);
  }
  if (rule.route == "GET /v1/catalog/services") return {200, Closed({})};
  const bool names_row = absl::StrContains(rule.path(), "{}");
  if (names_row && exchange.response.status == 403) return Denied(rule);
  return rule.probe_status == 404 ? Expected{404}
                                  : Expected{200, json::array()};
}

std::optional<Expected> RefusalOf(const Exchange& exchange,
                                  const Principal& caller,
                                  absl::Span<const Principal> callers) {
  using Status = Principal::Status;
  const RouteRule& rule = *exchange.plan.rule;
  if (rule.access == "anybody" || exchange.plan.misses_route)
    return std::nullopt;
  if (caller.valid()) {
    return rule.Allows(caller)
               ? std::nullopt
               : std::optional(RefusalOfValid(exchange, caller));
  }
  if (rule.Is(RouteRule::kJaco)) {
    return JacoError(401, caller.status == Status::kRevoked ? "token_revoked"
                                                            : "token_invalid");
  }
  // With a parameter or header of Nomad's, the node list switches to Nomad's
  // errors once the token has passed the first check.
  const bool may_switch =
      exchange.plan.can_block ||
      (rule.route == "GET /v1/nodes" && exchange.plan.request.as_nomad &&
       std::ranges::any_of(callers, &Principal::valid));
  if (rule.Is(RouteRule::kRedis) &&
      (!may_switch || exchange.response.status != 403)) {
    return Expected{401};
  }
  return Expected{403, caller.status == Status::kNoToken
                           ? "Permission denied"
                           : "ACL token not found"};
}

std::string ResponseMismatch(const Expected& expected,
                             const Exchange& exchange) {
  if (expected.status != exchange.response.status) {
    return absl::StrCat("the status is ", exchange.response.status, " (",
                        exchange.response.body.substr(0, 120), "), expected ",
                        expected.status);
  }
  if (!expected.problem.empty()) return expected.problem;
  if (exchange.plan.request.method != "HEAD") {
    const std::string why = Mismatch(expected.body, exchange.body);
    if (!why.empty()) return "body" + why;
  }
  for (const auto& [name, value] : expected.headers) {
    if (exchange.Header(name) == value) continue;
    return absl::StrCat(name, " is \"", exchange.Header(name),
                        "\", expected \"", value, "\"");
  }
  return "";
}

// Checks what all routes with blocking queries promise.
std::string QueryMismatch(const Exchange& exchange, const StateAt& state,
                          const AccessModel& access) {
  if (!exchange.plan.can_block || exchange.response.status != 200) return "";
  uint64_t newest =
      std::max<uint64_t>(NumberIn(exchange.body, "ModifyIndex"), 1);
  if (const json::array* const rows = exchange.body.if_array()) {
    for (const json::value& row : *rows) {
      newest = std::max(newest, NumberIn(row, "ModifyIndex"));
    }
  }
  const uint64_t index = exchange.Index();
  if (index < newest || index > std::max<uint64_t>(state.index(), 1)) {
    return absl::StrCat("the index header is ", index, ", expected ", newest,
                        " to ", state.index());
  }
  const ApiRequest& request = exchange.plan.request;
  if (!request.local &&
      (index > exchange.expired_at ||
       !access.Identify(request.token, state, exchange.before.unix_ms)
            .valid())) {
    return "the response shows a state in which the token was no longer valid";
  }
  return "";
}

// Searches for a state in which the model predicts the response to `caller`.
CheckResult CheckModel(const Exchange& exchange, const Principal& caller,
                       absl::Span<const Principal> callers,
                       const StateHistory& history, const AccessModel& access) {
  const CallPlan& plan = exchange.plan;
  uint64_t low =
      plan.stale ? exchange.before.applied : exchange.before.committed;
  uint64_t high =
      plan.stale ? exchange.after.applied : exchange.after.committed;
  const uint64_t written = plan.object.empty() ? 0 : exchange.Index();
  CheckResult result{.invariant = plan.invariant};
  if (written != 0) {
    if (written <= low || written > high) {
      result.detail = absl::StrCat("the write has index ", written,
                                   ", expected ", low + 1, " to ", high);
      return result;
    }
    low = high = written - 1;
  }
  AnyState(history, low, high, [&](const StateAt& state) {
    const StateAt next(history, written != 0 ? written : state.index());
    Expected expected = plan.model({exchange, caller, state, next, callers});
    std::string why = ResponseMismatch(expected, exchange);
    if (why.empty()) why = QueryMismatch(exchange, state, access);
    if (why.empty()) {
      result = {.matched = std::move(expected)};
    } else if (result.detail.empty()) {
      result.detail = absl::StrCat(why, " (indexes ", low, " to ", high, ")");
    }
    return why.empty();
  });
  return result;
}

// Removes the members that are copied from other objects. As in Nomad, a query
// does not watch those objects. A variable's items change only with its index.
void EraseJoined(json::value& value) {
  if (json::array* const elements = value.if_array()) {
    for (json::value& element : *elements) EraseJoined(element);
  } else if (json::object* const members = value.if_object()) {
    for (const char* name :
         {"Job", "NodeName", "HostIP", "IP", "Address", "Datacenter",
          "PlacedCanaries", "FollowupEvalID", "RelatedEvals", "Items"}) {
      members->erase(name);
    }
    for (auto& member : *members) EraseJoined(member.value());
  }
}

}  // namespace

CheckResult CheckResponse(const Exchange& exchange, const StateHistory& history,
                          const AccessModel& access) {
  if (!IsPredictable(exchange)) return {};
  const std::vector<Principal> callers =
      CallersDuring(exchange, history, access);
  const int status = exchange.response.status;
  CheckResult failure;
  bool allowed = false;
  bool refused = false;
  for (const Principal& caller : callers) {
    CheckResult result;
    if (std::optional<Expected> refusal =
            RefusalOf(exchange, caller, callers)) {
      refused = true;
      result = {.invariant = "api_access",
                .detail = ResponseMismatch(*refusal, exchange)};
      if (result.detail.empty()) return {.matched = std::move(refusal)};
      if (allowed) continue;
    } else {
      allowed = true;
      result = CheckModel(exchange, caller, callers, history, access);
      if (result.matched) return result;
      if (status == 401 || status == 403) result.invariant = "api_access";
    }
    failure = std::move(result);
    absl::StrAppend(&failure.detail, "; the caller is ",
                    caller.valid() ? caller.identity : "not authenticated");
  }
  // A streamed list ends early if its caller loses access.
  if (allowed && refused && exchange.response.body.empty()) return {};
  return failure;
}

bool IsUnavailable(const ApiResponse& response) {
  const auto mentions = [&](absl::string_view text) {
    return absl::StrContains(response.body, text);
  };
  switch (response.status) {
    case 408:
      return true;
    case 409:
      return mentions("not_a_member") || mentions("config_mismatch");
    case 429:
      return !mentions("FailureTolerance");
    case 500:
      return !mentions("\"ok\":") && !mentions("cannot decrypt") &&
             !mentions("Enforcing job modify index");
    default:
      return response.status > 501;
  }
}

std::string Fingerprint(Expected expected) {
  EraseJoined(expected.body);
  return absl::StrCat(expected.status, " ", json::serialize(expected.body));
}

}  // namespace jaco::sim::api
