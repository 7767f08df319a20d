#include "jaco/auth/acl/acl_routes.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_json.h"
#include "jaco/auth/session/session_routes.h"
#include "jaco/auth/session/session_service.h"
#include "jaco/auth/shared_writes.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_pages.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

using server::Acl;
using server::Caller;

// Returns the ACL service. If the server has none, fails `call` and returns
// null.
Acl* AclOf(RouteCall& call) {
  Acl* const acl = call.services().Find<Acl>();
  if (acl == nullptr) call.answer.Fail(NoService());
  return acl;
}

// Serves a read. `show` builds the response from the service and the caller.
template <typename Show>
void Read(RouteCall call, Acl::Topic topic, Show show) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  const auto wait = WaitOf(call);
  if (!wait.ok()) return call.answer.Fail(wait.status());
  acl->Await(topic, *wait,
             AfterWait(std::move(call),
                       [acl, show = std::move(show)](const Caller& caller) {
                         return show(*acl, caller);
                       }));
}

server::Reply<uint64_t> AnswerWithIndex(Answer answer) {
  return std::move(answer).Then<uint64_t>(
      [](uint64_t index) { return Changed(index, ""); });
}

// ---- Tokens.

server::Reply<server::SavedToken> AnswerWithToken(const Acl* acl,
                                                  Answer answer) {
  return std::move(answer).Then<server::SavedToken>(
      [acl](const server::SavedToken& saved) {
        return Changed(
            saved.token.modify_index(),
            EncodeAclToken(saved.token, saved.secret, &acl->policies()));
      });
}

void Bootstrap(RouteCall call) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  auto secret = DecodeBootstrapSecret(call.body);
  if (!secret.ok()) return call.answer.Fail(secret.status());
  acl->Bootstrap(call.caller, *std::move(secret),
                 AnswerWithToken(acl, std::move(call.answer)));
}

void SaveToken(RouteCall call) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  auto request = DecodeAclTokenRequest(call.body);
  if (!request.ok()) return call.answer.Fail(request.status());
  if (!call.argument.empty() && call.argument != request->accessor) {
    return call.answer.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "ACL token accessor does not match request path"));
  }
  const bool is_forwarded =
      request->accessor.empty()
          ? request->global && ForwardSharedWrite(call)
          : ForwardTokenWrite(call, request->accessor, TokenWrite::kChange);
  if (is_forwarded) return;
  acl->SaveToken(call.caller, *std::move(request),
                 AnswerWithToken(acl, std::move(call.answer)));
}

void DeleteToken(RouteCall call) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  if (ForwardTokenWrite(call, call.argument, TokenWrite::kRevoke)) return;
  acl->DeleteToken(call.caller, call.argument,
                   AnswerWithIndex(std::move(call.answer)));
}

void ListTokens(RouteCall call) {
  const auto page = PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  Read(std::move(call), Acl::Topic::kTokens,
       [page = *page](const Acl& acl, const Caller&) -> Shown {
         return ListPage(acl.tokens().by_accessor(), page,
                         [&acl](const fsm::Token* token) {
                           return EncodeAclToken(*token, "", &acl.policies());
                         });
       });
}

void ShowToken(RouteCall call) {
  const std::string accessor = call.argument;
  Read(
      std::move(call), Acl::Topic::kTokens,
      [accessor](const Acl& acl, const Caller& caller) -> Shown {
        const auto& tokens = acl.tokens().by_accessor();
        const auto it = tokens.find(accessor);
        if (caller.rights != nullptr &&
            (it == tokens.end() || it->second->identity() != caller.identity)) {
          return MakeError(ErrorCode::kPermissionDenied,
                           "this token may not read other tokens");
        }
        if (it == tokens.end()) return NotFound("ACL token not found");
        return HttpResponse{
            .body = EncodeAclToken(*it->second, "", &acl.policies())};
      });
}

void ShowOwnToken(RouteCall call) {
  const auto* const sessions = call.services().Find<server::SessionService>();
  if (sessions == nullptr) return call.answer.Fail(NoService());
  Read(
      std::move(call), Acl::Topic::kTokens,
      [sessions](const Acl& acl, const Caller& caller) -> Shown {
        fsm::Token token = sessions->TokenOf(caller);
        // A workload identity is no stored token.
        if (caller.rights != nullptr) token.mutable_scope();
        return HttpResponse{.body = EncodeAclToken(token, "", &acl.policies())};
      });
}

// ---- Policies.

bool MaySee(const Caller& caller, const std::string& policy) {
  return caller.rights == nullptr ||
         std::ranges::count(caller.rights->policies, policy) > 0;
}

template <bool kOwn>
void ListPolicies(RouteCall call) {
  const auto page = PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  Read(std::move(call), Acl::Topic::kPolicies,
       [page = *page](const Acl& acl, const Caller& caller) -> Shown {
         if (kOwn && caller.rights == nullptr)
           return HttpResponse{.body = "[]"};
         return ListPage(acl.policies().policies(), page,
                         [&caller](const fsm::Policy& policy) {
                           return MaySee(caller, policy.name())
                                      ? EncodePolicy(policy,
                                                     /*with_rules=*/false)
                                      : "";
                         });
       });
}

void ShowPolicy(RouteCall call) {
  const std::string name = call.argument;
  Read(std::move(call), Acl::Topic::kPolicies,
       [name](const Acl& acl, const Caller& caller) -> Shown {
         if (!MaySee(caller, name)) {
           return MakeError(ErrorCode::kPermissionDenied,
                            "the token does not have this policy");
         }
         const auto it = acl.policies().policies().find(name);
         if (it == acl.policies().policies().end())
           return NotFound("ACL policy not found");
         return HttpResponse{.body =
                                 EncodePolicy(it->second, /*with_rules=*/true)};
       });
}

void ChangePolicy(RouteCall call, const fsm::PolicyChange& change) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  if (!change.has_put() && call.query.First("cas").has_value())
    return call.answer.Fail(NotSupportedYet("`cas` on this deletion"));
  acl->ChangePolicy(call.caller, change,
                    AnswerWithIndex(std::move(call.answer)));
}

void PutPolicy(RouteCall call) {
  auto policy = DecodePolicy(call.argument, call.body);
  if (!policy.ok()) return call.answer.Fail(policy.status());
  const auto cas = call.query.Number("cas");
  if (!cas.ok()) return call.answer.Fail(cas.status());
  fsm::PolicyChange change;
  if (cas->has_value()) change.set_expected_index(**cas);
  *change.mutable_put() = *std::move(policy);
  ChangePolicy(std::move(call), change);
}

void DeletePolicy(RouteCall call) {
  const absl::Status status = fsm::CheckPolicyName(call.argument);
  if (!status.ok()) return call.answer.Fail(status);
  fsm::PolicyChange change;
  change.set_remove(call.argument);
  ChangePolicy(std::move(call), change);
}

// ---- Roles.

bool MaySeeRole(const Caller& caller, const fsm::AclRole* role) {
  return caller.rights == nullptr ||
         (role != nullptr &&
          std::ranges::count(caller.rights->role_ids, role->id()) > 0);
}

void ListAclRoles(RouteCall call) {
  const auto page = PageOf(call);
  if (!page.ok()) return call.answer.Fail(page.status());
  Read(std::move(call), Acl::Topic::kRoles,
       [page = *page](const Acl& acl, const Caller& caller) -> Shown {
         return ListPage(
             acl.policies().roles(), page, [&caller](const fsm::AclRole& role) {
               return MaySeeRole(caller, &role) ? EncodeAclRole(role) : "";
             });
       });
}

template <bool kByName>
void ShowAclRole(RouteCall call) {
  const std::string key = call.argument;
  Read(std::move(call), Acl::Topic::kRoles,
       [key](const Acl& acl, const Caller& caller) -> Shown {
         const fsm::AclRole* const role =
             kByName ? acl.policies().FindRoleByName(key)
                     : acl.policies().FindRole(key);
         if (!MaySeeRole(caller, role)) {
           return MakeError(ErrorCode::kPermissionDenied,
                            "the token does not have this role");
         }
         if (role == nullptr) return NotFound("ACL role not found");
         return HttpResponse{.body = EncodeAclRole(*role)};
       });
}

void SaveAclRole(RouteCall call) {
  Acl* const acl = AclOf(call);
  if (acl == nullptr) return;
  auto role = DecodeAclRole(call.body);
  if (!role.ok()) return call.answer.Fail(role.status());
  if (!call.argument.empty() && call.argument != role->id()) {
    return call.answer.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "ACL role ID does not match request path"));
  }
  const auto cas = call.query.Number("cas");
  if (!cas.ok()) return call.answer.Fail(cas.status());
  acl->SaveRole(
      call.caller, *std::move(role), *cas,
      std::move(call.answer).Then<fsm::AclRole>([](const fsm::AclRole& saved) {
        return Changed(saved.modify_index(), EncodeAclRole(saved));
      }));
}

void DeleteAclRole(RouteCall call) {
  const absl::Status status = CheckText(call.argument);
  if (!status.ok()) return call.answer.Fail(status);
  fsm::PolicyChange change;
  change.set_remove_role(call.argument);
  ChangePolicy(std::move(call), change);
}

constexpr Route kRoutes[] = {
    SharedWriteRoute<Bootstrap>("PUT", "/v1/acl/bootstrap", Access::kAnybody),
    ReadRoute("/v1/acl/tokens", ListTokens, Access::kOperator),
    {"PUT",
     "/v1/acl/token",
     Access::kOperator,
     ReadFrom::kNothing,
     SaveToken,
     {.issues_tokens = true}},
    ReadRoute("/v1/acl/token/self", ShowOwnToken, Access::kAnyToken),
    ReadRoute("/v1/acl/token/{accessor}", ShowToken, Access::kByPermissions),
    PutRoute("/v1/acl/token/{accessor}", SaveToken, Access::kOperator),
    {"DELETE", "/v1/acl/token/{accessor}", Access::kOperator,
     ReadFrom::kNothing, DeleteToken},
    ReadRoute("/v1/acl/policies", ListPolicies<false>, Access::kByPermissions),
    ReadRoute("/v1/acl/policy/self", ListPolicies<true>, Access::kAnyToken),
    ReadRoute("/v1/acl/policy/{name}", ShowPolicy, Access::kByPermissions),
    SharedWriteRoute<PutPolicy>("PUT", "/v1/acl/policy/{name}"),
    SharedWriteRoute<DeletePolicy>("DELETE", "/v1/acl/policy/{name}"),
    ReadRoute("/v1/acl/roles", ListAclRoles, Access::kByPermissions),
    SharedWriteRoute<SaveAclRole>("PUT", "/v1/acl/role"),
    ReadRoute("/v1/acl/role/{id}", ShowAclRole<false>, Access::kByPermissions),
    ReadRoute("/v1/acl/role/name/{name}", ShowAclRole<true>,
              Access::kByPermissions),
    SharedWriteRoute<SaveAclRole>("PUT", "/v1/acl/role/{id}"),
    SharedWriteRoute<DeleteAclRole>("DELETE", "/v1/acl/role/{id}"),
};

}  // namespace

RouteList AclRoutes() {
  static const absl::Span<const Route> kAll =
      WithPosts({kRoutes, RoutesOfSessions()});
  return {&kJobPaths, kAll};
}

}  // namespace jaco::net
