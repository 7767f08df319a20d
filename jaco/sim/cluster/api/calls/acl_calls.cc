#include "jaco/sim/cluster/api/calls/acl_calls.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/crypto/token.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/acl_reads.h"
#include "jaco/sim/cluster/api/calls/random_policies.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

CallPlan AclWrite(absl::string_view route, absl::string_view argument,
                  std::string object, const json::object& body = {}) {
  CallPlan plan(route, argument);
  plan.invariant = "api_write";
  plan.object = std::move(object);
  if (!body.empty()) plan.request.body = json::serialize(body);
  return plan;
}

// Returns the row that the entry at the index of `state` wrote, or an empty
// one.
template <typename Row>
const Row& WrittenAt(const StateAt& state) {
  for (const RowVersion* change : state.history().ChangesAt(state.index())) {
    if (const Row* const row = change->As<Row>()) return *row;
  }
  return Row::default_instance();
}

int64_t TimeOfWrite(const View& view) {
  return WrittenAt<fsm::AuditEvent>(view.next).time_unix_ms();
}

std::string AuditProblem(const View& view, fsm::AuditType type,
                         const std::string& name) {
  const auto& event = WrittenAt<fsm::AuditEvent>(view.next);
  if (event.type() == type && event.identity() == view.caller.identity &&
      event.details_size() > 0 && event.details(0).value() == name) {
    return "";
  }
  return absl::StrCat("the audit log has {", event.ShortDebugString(), "}");
}

// Predicts that a write succeeds and stores `token`.
Expected Stores(const View& view, fsm::Token token, fsm::AuditType type) {
  token.set_modify_index(view.next.index());
  const auto& stored = WrittenAt<fsm::Token>(view.next);
  if (stored.SerializeAsString() == token.SerializeAsString()) {
    return {.problem = AuditProblem(view, type, token.identity())};
  }
  return {.problem =
              absl::StrCat("the stored token is {", stored.ShortDebugString(),
                           "}, expected {", token.ShortDebugString(), "}")};
}

void SetSecret(const View& view, const char* field, fsm::Token& token) {
  token.set_hash(server::HashToken(TextIn(view.exchange.body, field)));
  token.set_issued_at_unix_ms(TimeOfWrite(view));
}

// The lifetime starts at some moment of the call, by the server's clock.
void SetLifetime(const View& view, int64_t lifetime_ms, fsm::Token& token) {
  const int64_t stored = WrittenAt<fsm::Token>(view.next).expires_at_unix_ms();
  token.set_expires_at_unix_ms(
      std::max(view.exchange.before.unix_ms + lifetime_ms,
               std::min(stored, view.exchange.after.unix_ms + lifetime_ms)));
}

Expected StoresNomadToken(const View& view, fsm::Token token) {
  SetSecret(view, "SecretID", token);
  token.set_create_index(view.next.index());
  token.set_modify_index(view.next.index());
  Expected expected = Stores(view, token, fsm::AUDIT_TYPE_TOKEN_ISSUE);
  expected.body = AclTokenPattern(token);
  expected.body.get_object()["SecretID"] = kAny;
  return expected;
}

// Returns true if the rows read so far changed during the call. A server checks
// a token before it proposes a change, so it may have seen an older row.
bool Raced(const View& view) {
  return view.state.unchanged_since() > view.exchange.before.committed;
}

bool LostRace(const View& view) {
  return Raced(view) && view.exchange.response.status != 200;
}

bool IsOffLimits(const View& view, const fsm::Token& token) {
  return token.allow_privileged() && !view.caller.privileged && !Raced(view);
}

bool HasAccessorOf(const fsm::Token* token, const fsm::Token& known) {
  return token != nullptr && token->revoked_at_unix_ms() == 0 &&
         token->create_index() == known.create_index();
}

std::set<std::string> DrawPolicyNames(Prng& prng) {
  std::set<std::string> names;
  do {
    names.insert(DrawPolicyName(prng));
  } while (prng.Chance(1, 2));
  return names;
}

fsm::Token DrawTokenPermissions(Prng& prng) {
  fsm::Token token;
  const uint64_t kind = prng.Below(12);
  token.set_agent(kind == 0);
  token.set_allow_privileged(kind == 1 || kind == 2);
  token.set_read_only(kind != 0 && prng.Chance(1, 5));
  if (kind < 5) return token;
  fsm::TokenScope& scope = *token.mutable_scope();
  for (const char* role : {"exec", "files", "jobs", "keys:none", "keys:root",
                           "metrics", "raw-exec", "variables"}) {
    if (prng.Chance(1, 4)) scope.add_roles(role);
  }
  if (scope.roles().empty() || prng.Chance(2, 3)) {
    for (const std::string& name : DrawPolicyNames(prng))
      scope.add_policies(name);
  }
  return token;
}

Expected IssueOutcome(fsm::Token token, uint64_t replaces, const View& view) {
  constexpr int64_t kPurgeAfterMs = int64_t{90} * 24 * 3600 * 1000;
  const int status = view.exchange.response.status;
  if (token.allow_privileged() && !view.caller.privileged) return {403};
  const int64_t expiry = token.expires_at_unix_ms();
  if (expiry != 0 &&
      expiry <= (status == 400 ? view.exchange.after : view.exchange.before)
                    .unix_ms) {
    return JacoError(400, "validation_failed");
  }
  if (const auto* const old = view.state.Find<fsm::Token>(token.identity())) {
    // The leader's clock decides, and only a success shows that clock.
    const int64_t now = status == 200 ? TimeOfWrite(view) : 0;
    const bool revoked = old->revoked_at_unix_ms() != 0;
    const int64_t end =
        revoked ? old->revoked_at_unix_ms() : old->expires_at_unix_ms();
    const bool over = revoked || (end != 0 && end <= now);
    if (!over ||
        (replaces != old->modify_index() && end >= now - kPurgeAfterMs)) {
      return JacoError(409, "token_exists");
    }
  }
  SetSecret(view, "token", token);
  token.set_create_index(view.next.index());
  return Stores(view, std::move(token), fsm::AUDIT_TYPE_TOKEN_ISSUE);
}

CallPlan RevokeToken(const fsm::Token& known, bool by_accessor) {
  CallPlan plan =
      AclWrite(by_accessor ? "DELETE /v1/acl/token/{}" : "DELETE /v1/token/{}",
               by_accessor ? fsm::AccessorOf(known) : known.identity(),
               ChangeLedger::TokenObject(known.identity()));
  plan.model = [known, by_accessor](const View& view) -> Expected {
    const auto* const old = view.state.Find<fsm::Token>(known.identity());
    if (LostRace(view)) return {view.exchange.response.status};
    if (by_accessor && !HasAccessorOf(old, known) && !Raced(view)) return {400};
    if (old == nullptr) return JacoError(404, "token_not_found");
    if (IsOffLimits(view, *old)) return {403};
    if (old->revoked_at_unix_ms() != 0) {
      const bool same = view.next.Find<fsm::Token>(known.identity()) == old;
      return {.problem = same ? "" : "a second revocation changed the token"};
    }
    fsm::Token token = *old;
    token.set_revoked_at_unix_ms(TimeOfWrite(view));
    return Stores(view, std::move(token), fsm::AUDIT_TYPE_TOKEN_REVOKE);
  };
  return plan;
}

CallPlan UpdateToken(const fsm::Token& known, Prng& prng) {
  const bool management =
      MayBecomePrivileged(known.identity()) && prng.Chance(1, 3);
  std::set<std::string> policies;
  if (!management) policies = DrawPolicyNames(prng);
  const std::string accessor = fsm::AccessorOf(known);
  CallPlan plan = AclWrite("PUT /v1/acl/token/{}", accessor,
                           ChangeLedger::TokenObject(known.identity()),
                           {{"AccessorID", accessor},
                            {"Name", "renamed"},
                            {"Type", management ? "management" : "client"},
                            {"Policies", ArrayOf(policies)}});
  plan.model = [known, management, policies](const View& view) -> Expected {
    const auto* const old = view.state.Find<fsm::Token>(known.identity());
    if (LostRace(view)) return {view.exchange.response.status};
    if (!HasAccessorOf(old, known)) return {404};
    if (old->allow_privileged() && !view.caller.privileged) return {403};
    if (old->agent() || (old->read_only() && !old->has_scope())) return {400};
    fsm::Token token = *old;
    token.mutable_label()->set_name("renamed");
    token.mutable_label()->set_global(false);
    token.mutable_scope()->mutable_policies()->Assign(policies.begin(),
                                                      policies.end());
    token.mutable_scope()->clear_role_ids();
    if (management) token.clear_scope();
    token.set_allow_privileged(
        management &&
        (old->has_scope() ? view.caller.privileged : old->allow_privileged()));
    return Stores(view, std::move(token), fsm::AUDIT_TYPE_TOKEN_UPDATE);
  };
  return plan;
}

CallPlan DeletePolicy(const std::string& name) {
  CallPlan plan = AclWrite("DELETE /v1/acl/policy/{}", name,
                           ChangeLedger::PolicyObject(name));
  plan.model = [name](const View& view) -> Expected {
    if (view.next.Find<fsm::Policy>(name) != nullptr)
      return {.problem = "the policy still exists"};
    if (view.state.Find<fsm::Policy>(name) == nullptr) return {200};
    return {.problem = AuditProblem(view, fsm::AUDIT_TYPE_POLICY_CHANGE, name)};
  };
  return plan;
}

Expected UserList(const View& view) {
  json::array users;
  for (const fsm::User* user : view.state.All<fsm::User>()) {
    users.push_back(Closed({{"name", user->name()},
                            {"create_index", user->create_index()},
                            {"modify_index", user->modify_index()}}));
  }
  return {200, json::object{{"users", users},
                            {"index", InRange(view.state.unchanged_since(),
                                              view.state.index())}}};
}

}  // namespace

CallPlan AclCalls::DrawPolicyChange(Prng& prng) {
  fsm::Policy wanted;
  wanted.set_name(DrawPolicyName(prng));
  if (prng.Chance(1, 6)) return DeletePolicy(wanted.name());
  PolicySpec spec = DrawPolicy(prng);
  wanted.set_source(PolicyText(spec, /*as_json=*/prng.Chance(1, 4)));
  wanted.set_description(OneOf(prng, {"", "a \"policy\""}));
  access_.AddPolicy(wanted.source(), std::move(spec));
  CallPlan plan = AclWrite("PUT /v1/acl/policy/{}", wanted.name(),
                           ChangeLedger::PolicyObject(wanted.name()),
                           {{"Name", wanted.name()},
                            {"Description", wanted.description()},
                            {"Rules", wanted.source()}});
  plan.model = [wanted](const View& view) -> Expected {
    const auto* const old = view.state.Find<fsm::Policy>(wanted.name());
    fsm::Policy policy = wanted;
    policy.set_create_index(old == nullptr ? view.next.index()
                                           : old->create_index());
    policy.set_modify_index(view.next.index());
    const std::string why = Mismatch(
        PolicyPattern(policy, /*with_rules=*/true),
        PolicyPattern(WrittenAt<fsm::Policy>(view.next), /*with_rules=*/true));
    return {.problem = why.empty()
                           ? AuditProblem(view, fsm::AUDIT_TYPE_POLICY_CHANGE,
                                          wanted.name())
                           : "the stored policy" + why};
  };
  return plan;
}

CallPlan AclCalls::DrawIssue(const StateAt& now, int64_t unix_ms, Prng& prng) {
  if (prng.Chance(1, 12)) return Bootstrap(now.history());
  return prng.Chance(1, 3) ? IssueAsNomad(now, prng)
                           : Issue(now, unix_ms, prng);
}

CallPlan AclCalls::Issue(const StateAt& now, int64_t unix_ms, Prng& prng) {
  fsm::Token token = DrawTokenPermissions(prng);
  token.set_identity(absl::StrCat(kOwnAclPrefix, prng.Below(10)));
  json::object body{{"identity", token.identity()},
                    {"policies", ArrayOf(token.scope().policies())}};
  json::array roles = ArrayOf(token.scope().roles());
  if (prng.Chance(1, 2)) {
    body["agent"] = token.agent();
    body["read_only"] = token.read_only();
    body["allow_privileged"] = token.allow_privileged();
  } else {
    if (token.agent()) roles.emplace_back("agent");
    if (token.read_only()) roles.emplace_back("read-only");
    if (token.allow_privileged()) roles.emplace_back("privileged");
  }
  body["roles"] = std::move(roles);
  if (unix_ms != 0 && prng.Chance(1, 3)) {
    token.set_expires_at_unix_ms(
        unix_ms + prng.Between(Milliseconds(-300), Seconds(4)).milliseconds());
    body["expires_at"] = TimeValue(token.expires_at_unix_ms());
  }
  uint64_t replaces = 0;
  if (const auto* const old = now.Find<fsm::Token>(token.identity())) {
    replaces = prng.Chance(3, 4) ? old->modify_index() : old->create_index();
    body["replaces"] = replaces;
    if (old->revoked_at_unix_ms() != 0) tokens_.OnOtherReissueCall();
  }
  CallPlan plan = AclWrite("POST /v1/token", "",
                           ChangeLedger::TokenObject(token.identity()), body);
  plan.model = [token, replaces](const View& view) {
    return IssueOutcome(token, replaces, view);
  };
  KeepSecret(now.history(), "token", plan);
  return plan;
}

CallPlan AclCalls::IssueAsNomad(const StateAt& now, Prng& prng) {
  fsm::Token wanted;
  auto& label = *wanted.mutable_label();
  label.set_name(absl::StrCat(kOwnAclPrefix, "n", prng.Below(8)));
  label.set_global(prng.Chance(1, 2));
  const int64_t ttl_ms =
      prng.Chance(1, 2)
          ? 0
          : prng.Between(Milliseconds(1), Seconds(4)).milliseconds();
  label.set_ttl_ns(Nanos(ttl_ms));
  if (prng.Chance(3, 4)) {
    for (const std::string& name : DrawPolicyNames(prng)) {
      wanted.mutable_scope()->add_policies(name);
    }
  }
  json::array links;
  if (const auto roles = now.All<fsm::AclRole>();
      !roles.empty() && prng.Chance(2, 3)) {
    const std::string& id = Pick(prng, roles)->id();
    wanted.mutable_scope()->add_role_ids(id);
    links.push_back(json::object{{"ID", id}});
  }
  json::object body{{"Name", label.name()},
                    {"Global", label.global()},
                    {"Type", wanted.has_scope() ? "client" : "management"},
                    {"Policies", ArrayOf(wanted.scope().policies())},
                    {"Roles", links},
                    {"ExpirationTTL", label.ttl_ns()}};
  if (prng.Chance(1, 2)) body["ExpirationTTL"] = absl::StrCat(ttl_ms, "ms");
  CallPlan plan = AclWrite("PUT /v1/acl/token", "",
                           ChangeLedger::TokenObject(label.name()), body);
  plan.model = [wanted, ttl_ms](const View& view) {
    for (const std::string& id : wanted.scope().role_ids()) {
      if (view.state.Find<fsm::AclRole>(id) == nullptr &&
          view.exchange.response.status != 200) {
        return Expected{400};
      }
    }
    fsm::Token token = wanted;
    token.set_identity(WrittenAt<fsm::Token>(view.next).identity());
    token.set_allow_privileged(!token.has_scope() && view.caller.privileged);
    if (ttl_ms != 0) SetLifetime(view, ttl_ms, token);
    return StoresNomadToken(view, std::move(token));
  };
  KeepSecret(now.history(), "SecretID", plan);
  return plan;
}

CallPlan AclCalls::Bootstrap(const StateHistory& history) {
  static constexpr char kIdentity[] = "acl-bootstrap";
  tokens_.OnOtherReissueCall();
  CallPlan plan = AclWrite("PUT /v1/acl/bootstrap", "",
                           ChangeLedger::TokenObject(kIdentity));
  plan.model = [](const View& view) -> Expected {
    const auto* const old = view.state.Find<fsm::Token>(kIdentity);
    if (!view.caller.local ||
        (old != nullptr && old->revoked_at_unix_ms() == 0))
      return {400};
    fsm::Token token;
    token.set_identity(kIdentity);
    token.set_allow_privileged(true);
    token.mutable_label()->set_name("Bootstrap Token");
    token.mutable_label()->set_global(true);
    return StoresNomadToken(view, std::move(token));
  };
  KeepSecret(history, "SecretID", plan);
  return plan;
}

CallPlan AclCalls::DrawTokenChange(const StateAt& now, Prng& prng) {
  auto tokens = now.All<fsm::Token>(kOwnAclPrefix);
  if (tokens.empty()) return IssueAsNomad(now, prng);
  // The most recently changed tokens are those that other clients are using.
  std::ranges::stable_sort(tokens, std::ranges::greater(),
                           &fsm::Token::modify_index);
  if (tokens.size() > 3 && prng.Chance(1, 2)) tokens.resize(3);
  const fsm::Token& known = *Pick(prng, tokens);
  const uint64_t kind = prng.Below(3);
  if (kind == 0) return Rotate(now.history(), known, prng);
  if (kind == 1) return UpdateToken(known, prng);
  tokens_.OnOtherRevokeCall();
  return RevokeToken(known, /*by_accessor=*/prng.Chance(1, 2));
}

CallPlan AclCalls::Rotate(const StateHistory& history, const fsm::Token& known,
                          Prng& prng) {
  constexpr int64_t kGracesMs[] = {0, 700, 3'000, 3'600'000};
  const int64_t grace_ms = Pick(prng, kGracesMs);
  CallPlan plan =
      AclWrite("POST /v1/token/{}/rotate", known.identity(),
               ChangeLedger::TokenObject(known.identity()),
               json::object{{"grace", absl::StrCat(grace_ms, "ms")}});
  plan.model = [identity = known.identity(),
                grace_ms](const View& view) -> Expected {
    const auto* const old = view.state.Find<fsm::Token>(identity);
    if (LostRace(view)) return {view.exchange.response.status};
    if (old == nullptr) return JacoError(404, "token_not_found");
    if (old->allow_privileged() && !view.caller.privileged) return {403};
    const int64_t expiry = old->expires_at_unix_ms();
    const int64_t lifetime_ms = expiry - old->issued_at_unix_ms();
    if (expiry != 0 && lifetime_ms <= 0) return {400};
    if (old->revoked_at_unix_ms() != 0) return JacoError(401, "token_revoked");
    fsm::Token token = *old;
    SetSecret(view, "token", token);
    int64_t until = TimeOfWrite(view) + grace_ms;
    if (expiry != 0) {
      until = std::min(until, expiry);
      SetLifetime(view, lifetime_ms, token);
    }
    const bool has_grace = until > TimeOfWrite(view);
    token.set_former_hash(has_grace ? old->hash() : "");
    token.set_former_until_unix_ms(has_grace ? until : 0);
    return Stores(view, std::move(token), fsm::AUDIT_TYPE_TOKEN_ROTATE);
  };
  KeepSecret(history, "token", plan);
  return plan;
}

void AclCalls::KeepSecret(const StateHistory& history, const char* field,
                          CallPlan& plan) {
  plan.then = [this, &history, field](const Exchange& exchange) {
    if (exchange.response.status != 200) return;
    const StateAt state(history, exchange.Index());
    access_.AddSecret(TextIn(exchange.body, field),
                      WrittenAt<fsm::Token>(state));
  };
}

CallPlan AclCalls::DrawUserCall(Prng& prng) {
  if (!logins_.empty() && prng.Chance(2, 3)) {
    CallPlan plan("GET /v1/users");
    plan.request.local = false;
    plan.request.token =
        logins_[logins_.size() - 1 -
                prng.Below(std::min<size_t>(logins_.size(), 3))];
    plan.model = UserList;
    return plan;
  }
  const std::string name = absl::StrCat(kOwnAclPrefix, prng.Below(2));
  const bool remove = prng.Chance(1, 4);
  CallPlan plan = AclWrite(remove ? "DELETE /v1/user/{}" : "PUT /v1/user/{}",
                           name, ChangeLedger::UserObject(name));
  plan.model = [name, remove](const View& view) -> Expected {
    if (remove && view.state.Find<fsm::User>(name) == nullptr) return {404};
    const auto* const user = view.next.Find<fsm::User>(name);
    const bool done =
        user == nullptr ? remove
                        : !remove && user->modify_index() == view.next.index();
    return {.problem = done ? "" : "the user has not changed"};
  };
  if (remove) return plan;
  const std::string password = absl::StrCat("a password:", prng.Next());
  plan.request.body = absl::StrCat(R"({"password":")", password, "\"}");
  plan.then = [this, name, password](const Exchange& exchange) {
    if (exchange.response.status != 200) return;
    logins_.push_back("Basic " + absl::Base64Escape(name + ":" + password));
    access_.AddLogin(logins_.back(), name, exchange.Index());
  };
  return plan;
}

}  // namespace jaco::sim::api
