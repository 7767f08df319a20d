#include "jaco/sim/cluster/api/call_plan.h"

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/net/api/query.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/route_rules.h"

namespace jaco::sim::api {

CallPlan::CallPlan(absl::string_view route, absl::string_view argument)
    : rule(&RouteRuleOf(route)), stale(rule->Is(RouteRule::kLocalRead)) {
  request.method = std::string(rule->method());
  request.target = absl::StrReplaceAll(rule->path(), {{"{}", argument}});
  request.timeout = Seconds(1);
}

void CallPlan::AddQuery(absl::string_view name, const absl::AlphaNum& value) {
  absl::StrAppend(&request.target,
                  absl::StrContains(request.target, '?') ? "&" : "?", name, "=",
                  net::PercentEncode(value.Piece()));
}

bool CallPlan::DrawFlag(absl::string_view name, Prng& prng) {
  const bool value = prng.Chance(1, 2);
  SetFlag(name, value, prng);
  return value;
}

void CallPlan::SetFlag(absl::string_view name, bool value, Prng& prng) {
  if (value) {
    AddQuery(name, OneOf(prng, {"true", "True", "TRUE", "t", "1", ""}));
  } else if (prng.Chance(1, 2)) {
    AddQuery(name, OneOf(prng, {"false", "False", "FALSE", "f", "0"}));
  }
}

void CallPlan::SetStale(bool value, Prng& prng) {
  SetFlag("stale", value, prng);
  stale = value;
}

void CallPlan::Expect(int status, json::value body) {
  model = [expected = Expected{status, std::move(body)}](const View&) {
    return expected;
  };
}

bool WallClockJumped(const ServerSample& before, const ServerSample& after) {
  const int64_t jump_ms = after.unix_ms - before.unix_ms -
                          (after.clock - before.clock).milliseconds();
  return jump_ms < -1 || jump_ms > 1;
}

std::string Exchange::Header(const std::string& name) const {
  const auto it = response.headers.find(name);
  return it == response.headers.end() ? "" : it->second;
}

uint64_t Exchange::Index() const {
  uint64_t index = 0;
  if (absl::SimpleAtoi(Header("x-nomad-index"), &index) ||
      absl::SimpleAtoi(Header("x-consul-index"), &index)) {
    return index;
  }
  return NumberIn(body, "index");
}

Expected JacoError(int status, const char* code) {
  return {status, json::object{{"code", code}}};
}

Expected Denied(const RouteRule& rule) {
  if (rule.Is(RouteRule::kJaco)) return JacoError(403, "permission_denied");
  return {403, rule.Is(RouteRule::kRedis) ? kAny : "Permission denied"};
}

}  // namespace jaco::sim::api
