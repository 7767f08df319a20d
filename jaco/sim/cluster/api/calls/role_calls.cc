#include "jaco/sim/cluster/api/calls/role_calls.h"

#include <string>

#include "jaco/auth/acl/acl_state.h"
#include "jaco/sim/cluster/api/calls/acl_reads.h"
#include "jaco/sim/cluster/api/random_choice.h"

namespace jaco::sim::api {
namespace {

json::object AclRolePattern(const fsm::AclRole& role) {
  json::array policies;
  for (const std::string& name : role.policies()) {
    policies.push_back(json::object{{"Name", name}});
  }
  return {{"ID", role.id()},
          {"Name", role.name()},
          {"Policies", policies},
          {"CreateIndex", role.create_index()},
          {"ModifyIndex", role.modify_index()}};
}

Expected SaveRoleOutcome(fsm::AclRole role, const View& view) {
  const auto* const old = view.state.Find<fsm::AclRole>(role.id());
  if (old == nullptr && !role.id().empty()) return {404};
  if (view.state.Find<fsm::Policy>(role.policies(0)) == nullptr) return {400};
  for (const fsm::AclRole* other : view.state.All<fsm::AclRole>()) {
    if (other != old && other->name() == role.name()) return {400};
  }
  if (old == nullptr) role.set_id(TextIn(view.exchange.body, "ID"));
  role.set_modify_index(view.next.index());
  role.set_create_index(old == nullptr ? view.next.index()
                                       : old->create_index());
  const auto* const stored = view.next.Find<fsm::AclRole>(role.id());
  if (stored == nullptr) return {.problem = "the role was not stored"};
  return {.body = AclRolePattern(role),
          .problem = Mismatch(AclRolePattern(role), AclRolePattern(*stored))};
}

CallPlan SaveRoleCall(const std::string& id, Prng& prng) {
  fsm::AclRole role;
  role.set_id(id);
  role.set_name(OneOf(prng, {"dev", "ops", "qa"}));
  role.add_policies(DrawPolicyName(prng));
  CallPlan plan(id.empty() ? "PUT /v1/acl/role" : "PUT /v1/acl/role/{}", id);
  plan.request.body = json::serialize(AclRolePattern(role));
  plan.model = [role](const View& view) { return SaveRoleOutcome(role, view); };
  return plan;
}

CallPlan DeleteRoleCall(const std::string& id) {
  CallPlan plan("DELETE /v1/acl/role/{}", id);
  plan.model = [id](const View& view) -> Expected {
    if (view.state.Find<fsm::AclRole>(id) == nullptr) return {404};
    return {.problem = view.next.Find<fsm::AclRole>(id) == nullptr
                           ? ""
                           : "the role still exists"};
  };
  return plan;
}

CallPlan ListRolesCall() {
  CallPlan plan("GET /v1/acl/roles");
  plan.can_block = true;
  plan.model = [](const View& view) -> Expected {
    json::array rows;
    for (const fsm::AclRole* role : view.state.All<fsm::AclRole>()) {
      if (view.caller.is_operator ||
          view.caller.role_ids.contains(role->id())) {
        rows.push_back(AclRolePattern(*role));
      }
    }
    return {200, rows};
  };
  return plan;
}

}  // namespace

CallPlan DrawRoleCall(const StateAt& now, Prng& prng) {
  if (prng.Chance(1, 4)) return ListRolesCall();
  const auto roles = now.All<fsm::AclRole>();
  const std::string id =
      roles.empty() || prng.Chance(1, 3) ? "" : Pick(prng, roles)->id();
  CallPlan plan = !id.empty() && prng.Chance(1, 3) ? DeleteRoleCall(id)
                                                   : SaveRoleCall(id, prng);
  plan.invariant = "api_write";
  plan.object = "role table";
  return plan;
}

}  // namespace jaco::sim::api
