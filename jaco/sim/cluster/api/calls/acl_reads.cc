#include "jaco/sim/cluster/api/calls/acl_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/list_query.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"

namespace jaco::sim::api {
namespace {

bool MaySeePolicy(const Principal& caller, const std::string& name) {
  return caller.is_operator || caller.policies.contains(name);
}

CallPlan ReadPolicy(const std::string& name) {
  CallPlan plan("GET /v1/acl/policy/{}", name);
  plan.can_block = true;
  plan.model = [name](const View& view) -> Expected {
    if (!MaySeePolicy(view.caller, name)) return {403};
    const auto* const policy = view.state.Find<fsm::Policy>(name);
    if (policy == nullptr) return {404};
    return {200, PolicyPattern(*policy, /*with_rules=*/true)};
  };
  return plan;
}

CallPlan ListPolicies(Prng& prng) {
  const bool own = prng.Chance(1, 3);
  CallPlan plan(own ? "GET /v1/acl/policy/self" : "GET /v1/acl/policies");
  const ListQuery query = ListQuery::Draw(DrawPolicyName(prng), prng, plan);
  plan.model = [own, query](const View& view) {
    auto rows = view.state.All<fsm::Policy>();
    std::erase_if(rows, [&](const fsm::Policy* row) {
      return (own && view.caller.is_operator) ||
             !MaySeePolicy(view.caller, row->name());
    });
    return query.Page(rows, &fsm::Policy::name, [](const fsm::Policy& row) {
      return PolicyPattern(row, /*with_rules=*/false);
    });
  };
  return plan;
}

CallPlan ReadOwnToken() {
  CallPlan plan("GET /v1/acl/token/self");
  plan.can_block = true;
  plan.model = [](const View& view) -> Expected {
    if (view.caller.local) return {200, json::object{{"Type", "management"}}};
    const auto* const token = view.state.Find<fsm::Token>(view.caller.identity);
    if (token == nullptr) return {403};
    return {200, AclTokenPattern(*token)};
  };
  return plan;
}

CallPlan ReadToken(const fsm::Token& known) {
  CallPlan plan("GET /v1/acl/token/{}", fsm::AccessorOf(known));
  plan.can_block = true;
  plan.model = [known](const View& view) -> Expected {
    const auto* const token = view.state.Find<fsm::Token>(known.identity());
    const bool exists = token != nullptr && token->revoked_at_unix_ms() == 0 &&
                        token->create_index() == known.create_index();
    if (!view.caller.is_operator &&
        !(exists && view.caller.identity == known.identity())) {
      return {403};
    }
    if (!exists) return {404};
    return {200, AclTokenPattern(*token)};
  };
  return plan;
}

CallPlan ListAclTokens(const fsm::Token& known, Prng& prng) {
  CallPlan plan("GET /v1/acl/tokens");
  const ListQuery query = ListQuery::Draw(fsm::AccessorOf(known), prng, plan);
  plan.model = [query](const View& view) {
    std::map<std::string, const fsm::Token*> by_accessor;
    for (const fsm::Token* token : view.state.All<fsm::Token>()) {
      if (token->revoked_at_unix_ms() == 0)
        by_accessor[fsm::AccessorOf(*token)] = token;
    }
    std::vector<const fsm::Token*> rows;
    rows.reserve(by_accessor.size());
    for (const auto& [accessor, token] : by_accessor) rows.push_back(token);
    return query.Page(rows, fsm::AccessorOf, AclTokenPattern);
  };
  return plan;
}

json::object TokenPattern(const StateAt& state, const fsm::Token& token) {
  json::array roles = ArrayOf(token.scope().roles());
  for (const std::string& id : token.scope().role_ids()) {
    const auto* const role = state.Find<fsm::AclRole>(id);
    roles.emplace_back("acl:" + (role == nullptr ? "(deleted)" : role->name()));
  }
  return Closed({{"identity", token.identity()},
                 {"issued_at", token.issued_at_unix_ms() == 0
                                   ? kAny
                                   : TimeValue(token.issued_at_unix_ms())},
                 {"revoked_at", TimeValue(token.revoked_at_unix_ms())},
                 {"expires_at", TimeValue(token.expires_at_unix_ms())},
                 {"allow_privileged", token.allow_privileged()},
                 {"read_only", token.read_only()},
                 {"agent", token.agent() ? json::value(true) : json::value()},
                 {"roles", OrNull(std::move(roles))},
                 {"policies", OrNull(ArrayOf(token.scope().policies()))},
                 {"create_index", token.create_index()},
                 {"modify_index", token.modify_index()}});
}

CallPlan ListTokens(const fsm::Token& known, Prng& prng) {
  CallPlan plan("GET /v1/tokens");
  ListQuery query;
  query.per_page = prng.Between(1, 6);
  query.from = prng.Chance(2, 3) ? known.identity() : OneOf(prng, {"", "t97"});
  plan.AddQuery("per_page", query.per_page);
  plan.AddQuery("next_token", query.from);
  plan.model = [query](const View& view) -> Expected {
    Expected page =
        query.Page(view.state.All<fsm::Token>(), &fsm::Token::identity,
                   [&view](const fsm::Token& token) {
                     return TokenPattern(view.state, token);
                   });
    return {200, json::object{
                     {"tokens", page.body},
                     {"next_token", OrNull(page.headers["x-nomad-nexttoken"])},
                     {"index", InRange(view.state.unchanged_since(),
                                       view.state.index())}}};
  };
  return plan;
}

std::string AuditTypeOf(const fsm::AuditEvent& event) {
  return absl::AsciiStrToLower(
      absl::StripPrefix(fsm::AuditType_Name(event.type()), "AUDIT_TYPE_"));
}

struct AuditQuery {
  uint64_t after = 0;
  uint64_t limit = 0;
  int64_t since_ms = 0;
  std::set<std::string> types;
};

Expected AuditPage(const AuditQuery& query, const View& view) {
  const auto all = view.state.All<fsm::AuditEvent>();
  json::array events;
  bool more = false;
  for (const fsm::AuditEvent* event : all) {
    if (event->index() <= query.after ||
        event->time_unix_ms() < query.since_ms ||
        (!query.types.empty() && !query.types.contains(AuditTypeOf(*event)))) {
      continue;
    }
    more = events.size() == query.limit;
    if (!more) events.push_back(AuditPattern(*event));
  }
  const uint64_t oldest = all.empty() ? 0 : all.front()->index();
  const uint64_t next = more ? NumberIn(events.back(), "index")
                             : std::max(query.after, view.exchange.Index());
  return {200,
          json::object{{"events", events},
                       {"more", more},
                       {"next", next},
                       {"oldest", oldest},
                       {"gap", query.after != 0 && query.after < oldest &&
                                   all.size() == kStateLimits.audit_events},
                       {"index", InRange(view.state.unchanged_since(),
                                         view.state.index())}}};
}

}  // namespace

json::object AclTokenPattern(const fsm::Token& token) {
  const bool client = token.has_scope() || token.read_only() || token.agent();
  return {
      {"AccessorID", fsm::AccessorOf(token)},
      {"SecretID", ""},
      {"Name", token.has_label() ? token.label().name() : token.identity()},
      {"Type", client ? "client" : "management"},
      {"Policies", client ? ArrayOf(token.scope().policies()) : json::value()},
      {"Global", token.label().global()},
      {"ExpirationTime", TimeValue(token.expires_at_unix_ms())},
      {"CreateIndex", token.create_index()},
      {"ModifyIndex", token.modify_index()}};
}

json::object PolicyPattern(const fsm::Policy& policy, bool with_rules) {
  return {{"Name", policy.name()},
          {"Description", policy.description()},
          {"Rules", OrNull(with_rules ? policy.source() : "")},
          {"CreateIndex", policy.create_index()},
          {"ModifyIndex", policy.modify_index()}};
}

json::object AuditPattern(const fsm::AuditEvent& event) {
  json::object payload;
  for (const auto& detail : event.details())
    payload[detail.key()] = detail.value();
  return {{"index", event.index()},
          {"type", AuditTypeOf(event)},
          {"ts",
           event.time_unix_ms() == 0 ? kAny : TimeValue(event.time_unix_ms())},
          {"identity", event.identity()},
          {"payload", Closed(std::move(payload))}};
}

std::string DrawPolicyName(Prng& prng) {
  return kOwnAclPrefix + OneOf(prng, {"-a", "-ab", "-b"});
}

CallPlan DrawAclRead(const StateAt& now, Prng& prng) {
  const auto tokens = now.All<fsm::Token>(kOwnAclPrefix);
  const fsm::Token& known =
      tokens.empty() ? fsm::Token::default_instance() : *Pick(prng, tokens);
  switch (prng.Below(9)) {
    case 0:
      return ListAclTokens(known, prng);
    case 1:
      return ListTokens(known, prng);
    case 2:
      return ReadOwnToken();
    case 3:
    case 4:
      return ReadToken(known);
    case 5:
    case 6:
      return ListPolicies(prng);
    default:
      return ReadPolicy(DrawPolicyName(prng));
  }
}

CallPlan DrawAuditRead(const StateAt& now, Prng& prng) {
  CallPlan plan("GET /v1/audit");
  const auto events = now.All<fsm::AuditEvent>();
  AuditQuery query;
  query.limit = prng.Between(1, 6);
  plan.AddQuery("limit", query.limit);
  if (!events.empty() && prng.Chance(2, 3)) {
    query.after =
        (prng.Chance(1, 4) ? events.front() : Pick(prng, events))->index();
    query.after -= prng.Below(2);
    plan.AddQuery("after", query.after);
  }
  if (!events.empty() && prng.Chance(1, 3)) {
    query.since_ms = std::max<int64_t>(Pick(prng, events)->time_unix_ms(), 1);
    plan.AddQuery("since", TimeValue(query.since_ms).get_string().c_str());
  } else if (prng.Chance(1, 4)) {
    query.since_ms = 1;
    plan.AddQuery("since", "200000h");
  }
  while (prng.Chance(1, 2)) {
    query.types.insert(OneOf(prng, {"token_issue", "token_revoke",
                                    "token_rotate", "policy_change"}));
  }
  if (!query.types.empty())
    plan.AddQuery("type", absl::StrJoin(query.types, ","));
  plan.SetStale(prng.Chance(1, 3), prng);
  plan.model = [query](const View& view) { return AuditPage(query, view); };
  return plan;
}

}  // namespace jaco::sim::api
