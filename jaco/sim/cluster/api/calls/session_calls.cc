#include "jaco/sim/cluster/api/calls/session_calls.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/auth/session/session_state.h"
#include "jaco/server/crypto/token.h"
#include "jaco/sim/cluster/api/random_choice.h"

namespace jaco::sim::api {
namespace {

CallPlan SessionWrite(absl::string_view route) {
  CallPlan plan(route);
  plan.invariant = "api_write";
  plan.object = "session table";
  return plan;
}

const fsm::BrowserSession* SessionRow(const StateAt& state,
                                      const std::string& secret) {
  return state.Find<fsm::BrowserSession>(server::HashToken(secret));
}

std::string OneTimeSecretOf(const Exchange& exchange) {
  return TextIn(Field(exchange.body, "OneTimeToken"), "OneTimeSecretID");
}

std::string SessionSecretOf(const Exchange& exchange) {
  return TextIn(Field(exchange.body, "Token"), "SecretID");
}

Expected SignInOutcome(const std::string& one_time, const View& view) {
  const auto* const known = SessionRow(view.state, one_time);
  if (known == nullptr) return {403};
  const ServerSample& before = view.exchange.before;
  const ServerSample& after = view.exchange.after;
  // The leader's clock also decides, and only the leader shows that clock.
  const bool may_be_expired = before.leader != before.id ||
                              before.term != after.term ||
                              after.unix_ms >= known->expires_at_unix_ms();
  if (before.unix_ms >= known->expires_at_unix_ms() ||
      (may_be_expired && view.exchange.response.status == 403)) {
    return {403};
  }
  if (SessionRow(view.next, one_time) != nullptr) {
    return {.problem = "the one-time token still exists"};
  }
  return {.problem =
              SessionRow(view.next, SessionSecretOf(view.exchange)) == nullptr
                  ? "the session was not stored"
                  : ""};
}

CallPlan SignOutCall() {
  CallPlan plan = SessionWrite("DELETE /v1/acl/session");
  plan.model = [](const View& view) -> Expected {
    const StateAt& after = view.exchange.Index() == 0 ? view.state : view.next;
    return {.problem =
                SessionRow(after, view.exchange.plan.request.token) == nullptr
                    ? ""
                    : "the session still exists"};
  };
  return plan;
}

Expected PermissionsOutcome(const std::string& job, const View& view) {
  const Principal& caller = view.caller;
  const json::array* const shown =
      Field(view.exchange.body, "Capabilities").if_array();
  if (shown == nullptr) return {.problem = "the capabilities are missing"};
  for (const std::string name : {"read-job", "read-logs", "read-usage",
                                 "scale-job", "alloc-exec", "run-action"}) {
    const bool has = caller.HasForJob(name, job) &&
                     (!caller.read_only || name.starts_with("read-"));
    if (has !=
        (std::count(shown->begin(), shown->end(), json::value(name)) > 0)) {
      return {.problem =
                  absl::StrCat(name, has ? " is missing" : " is granted")};
    }
  }
  return {200, json::object{{"Identity", caller.identity},
                            {"Operator", caller.is_operator},
                            {"Privileged", caller.privileged},
                            {"ReadOnly", caller.read_only}}};
}

CallPlan PermissionsCall(Prng& prng) {
  CallPlan plan("GET /v1/acl/permissions");
  const std::string job = OneOf(prng, {"", "web", "web2", "web/periodic-1"});
  plan.invariant = "api_access";
  plan.name_space = OneOf(prng, {"default", "team", "team"});
  plan.AddQuery("namespace", plan.name_space);
  plan.AddQuery("job", job);
  plan.model = [job](const View& view) {
    return PermissionsOutcome(job, view);
  };
  return plan;
}

}  // namespace

CallPlan SessionCalls::Draw(Prng& prng) {
  const auto recent = [&prng](const std::vector<std::string>& secrets) {
    return prng.Chance(2, 3) ? secrets.back() : Pick(prng, secrets);
  };
  if (prng.Chance(1, 4)) return PermissionsCall(prng);
  if (one_times_.empty() || prng.Chance(1, 4)) return CreateOneTime();
  if (sessions_.empty() || prng.Chance(1, 2)) return SignIn(recent(one_times_));
  CallPlan plan = prng.Chance(1, 4) ? SignOutCall() : PermissionsCall(prng);
  plan.request.local = false;
  // A one-time token must not work as a session.
  plan.request.token = recent(prng.Chance(1, 8) ? one_times_ : sessions_);
  return plan;
}

CallPlan SessionCalls::CreateOneTime() {
  CallPlan plan = SessionWrite("PUT /v1/acl/token/onetime");
  plan.model = [](const View& view) -> Expected {
    return {.problem =
                SessionRow(view.next, OneTimeSecretOf(view.exchange)) == nullptr
                    ? "the one-time token was not stored"
                    : ""};
  };
  plan.then = [this](const Exchange& exchange) {
    if (exchange.response.status != 200) return;
    one_times_.push_back(OneTimeSecretOf(exchange));
    creators_[one_times_.back()] = exchange.plan.request.token;
  };
  return plan;
}

CallPlan SessionCalls::SignIn(const std::string& one_time) {
  CallPlan plan = SessionWrite("PUT /v1/acl/token/onetime/exchange");
  plan.request.body =
      json::serialize(json::object{{"OneTimeSecretID", one_time}});
  plan.model = [one_time](const View& view) {
    return SignInOutcome(one_time, view);
  };
  plan.then = [this, one_time](const Exchange& exchange) {
    if (exchange.response.status != 200) return;
    sessions_.push_back(SessionSecretOf(exchange));
    access_.AddSession(sessions_.back(), creators_.at(one_time));
  };
  return plan;
}

}  // namespace jaco::sim::api
