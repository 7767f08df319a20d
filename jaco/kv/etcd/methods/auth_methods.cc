#include <functional>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/auth/role/accounts.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/user/key_user.h"
#include "jaco/auth/user/password_hasher.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/validate.h"
#include "jaco/kv/etcd/account.h"
#include "jaco/kv/etcd/account_change.h"
#include "jaco/kv/etcd/login_queue.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/auth.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/server/api.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

namespace pb = etcdserverpb;

using etcd::Error;
using etcd::MakeError;
using fsm::ClusterState;
using fsm::KeyAccessChange;
using fsm::RoleState;

template <typename Response>
Response Headed(const EtcdContext& context) {
  Response response;
  *response.mutable_header() = context.keys->header();
  return response;
}

// ---- Changes.

// Returns the change that a request asks for, or the reason why it is refused.
using Plan =
    std::function<absl::StatusOr<KeyAccessChange>(const ClusterState&)>;

template <typename Response>
void Change(const EtcdContext& context, const CallMetadata& caller, Plan plan,
            Reply<Response> reply) {
  auto run = [context, caller, plan = std::move(plan),
              reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(EtcdErrorOf(read));
    const ClusterState& state = context.accounts->state();
    absl::StatusOr<KeyAccessChange> change = plan(state);
    if (!change.ok()) return reply(change.status());
    if (change->change_case() == KeyAccessChange::CHANGE_NOT_SET) {
      return reply(Headed<Response>(context));
    }
    context.accounts->Change(
        IdentityOf(state, caller), *std::move(change),
        [context, reply = std::move(reply)](const absl::Status& done) mutable {
          if (!done.ok()) return reply(ChangeErrorOf(done));
          reply(Headed<Response>(context));
        });
  };
  context.accounts->Read(std::move(run));
}

// Registers a method that applies the change which `plan` derives from the
// request.
template <typename Request, typename Response>
void AddChange(absl::string_view path,
               absl::StatusOr<KeyAccessChange> (*plan)(const ClusterState&,
                                                       const Request&),
               MethodTable* table) {
  table->Add<Request, Response>(
      path, {.serve_caller = [context = table->context(), plan](
                                 const CallMetadata& caller, Request request,
                                 Reply<Response> reply) {
        Change<Response>(
            context, caller,
            [plan, request = std::move(request)](const ClusterState& state) {
              return plan(state, request);
            },
            std::move(reply));
      }});
}

// Registers a method that sets a password. Hashing is slow, so it runs
// asynchronously.
template <typename Request, typename Response>
void AddPassword(absl::string_view path,
                 absl::StatusOr<KeyAccessChange> (*plan)(const ClusterState&,
                                                         fsm::User),
                 MethodTable* table) {
  const auto serve = [context = table->context(), plan](
                         const CallMetadata& caller, Request request,
                         Reply<Response> reply) {
    if constexpr (std::is_same_v<Request, pb::AuthUserAddRequest>) {
      if (request.options().no_password()) request.clear_password();
    }
    MakeKeyUser(
        context.accounts->state(), *context.passwords, request.name(),
        std::move(*request.mutable_password()), *context.entropy,
        [context, caller, plan,
         reply = std::move(reply)](absl::StatusOr<fsm::User> user) mutable {
          if (!user.ok()) return reply(EtcdErrorOf(user.status()));
          Change<Response>(
              context, caller,
              [plan, user = *std::move(user)](const ClusterState& state) {
                return plan(state, user);
              },
              std::move(reply));
        });
  };
  table->Add<Request, Response>(
      path, {.check =
                 [](const Request& request) {
                   return request.name().empty()
                              ? MakeError(Error::kUserNameEmpty)
                              : absl::OkStatus();
                 },
             .serve_caller = serve});
}

void AddChanges(MethodTable* table) {
  AddChange<pb::AuthEnableRequest, pb::AuthEnableResponse>(
      "/etcdserverpb.Auth/AuthEnable", PlanEnable, table);
  AddChange<pb::AuthDisableRequest, pb::AuthDisableResponse>(
      "/etcdserverpb.Auth/AuthDisable", PlanDisable, table);
  AddPassword<pb::AuthUserAddRequest, pb::AuthUserAddResponse>(
      "/etcdserverpb.Auth/UserAdd", PlanUserAdd, table);
  AddPassword<pb::AuthUserChangePasswordRequest,
              pb::AuthUserChangePasswordResponse>(
      "/etcdserverpb.Auth/UserChangePassword", PlanPassword, table);
  AddChange<pb::AuthUserDeleteRequest, pb::AuthUserDeleteResponse>(
      "/etcdserverpb.Auth/UserDelete", PlanUserDelete, table);
  AddChange<pb::AuthUserGrantRoleRequest, pb::AuthUserGrantRoleResponse>(
      "/etcdserverpb.Auth/UserGrantRole", PlanUserGrantRole, table);
  AddChange<pb::AuthUserRevokeRoleRequest, pb::AuthUserRevokeRoleResponse>(
      "/etcdserverpb.Auth/UserRevokeRole", PlanUserRevokeRole, table);
  AddChange<pb::AuthRoleAddRequest, pb::AuthRoleAddResponse>(
      "/etcdserverpb.Auth/RoleAdd", PlanRoleAdd, table);
  AddChange<pb::AuthRoleDeleteRequest, pb::AuthRoleDeleteResponse>(
      "/etcdserverpb.Auth/RoleDelete", PlanRoleDelete, table);
  AddChange<pb::AuthRoleGrantPermissionRequest,
            pb::AuthRoleGrantPermissionResponse>(
      "/etcdserverpb.Auth/RoleGrantPermission", PlanGrantPermission, table);
  AddChange<pb::AuthRoleRevokePermissionRequest,
            pb::AuthRoleRevokePermissionResponse>(
      "/etcdserverpb.Auth/RoleRevokePermission", PlanRevokePermission, table);
}

// ---- Reads.

// Registers a method whose response `fill` reads from the state.
template <typename Request, typename Response>
void AddQuestion(absl::string_view path,
                 absl::Status (*fill)(const ClusterState&, const Request&,
                                      Response*),
                 MethodTable* table) {
  table->Add<Request, Response>(
      path, {.serve = [context = table->context(), fill](
                          Request request, Reply<Response> reply) {
        context.accounts->Read(
            [context, fill, request = std::move(request),
             reply = std::move(reply)](const absl::Status& read) mutable {
              if (!read.ok()) return reply(EtcdErrorOf(read));
              auto response = Headed<Response>(context);
              const absl::Status status =
                  fill(context.accounts->state(), request, &response);
              if (!status.ok()) return reply(status);
              reply(std::move(response));
            });
      }});
}

absl::Status FillStatus(const ClusterState& state, const pb::AuthStatusRequest&,
                        pb::AuthStatusResponse* response) {
  const auto& roles = state.Get<RoleState>();
  response->set_enabled(roles.enabled());
  response->set_authrevision(roles.revision() + 1);
  return absl::OkStatus();
}

absl::Status FillUser(const ClusterState& state,
                      const pb::AuthUserGetRequest& request,
                      pb::AuthUserGetResponse* response) {
  const Account account = FindAccount(state, request.name());
  if (account.user == nullptr) return MakeError(Error::kUserNotFound);
  for (const std::string& role : account.roles) response->add_roles(role);
  return absl::OkStatus();
}

absl::Status FillUsers(const ClusterState& state,
                       const pb::AuthUserListRequest&,
                       pb::AuthUserListResponse* response) {
  std::set<std::string> names;
  for (const auto& [name, user] : state.Get<fsm::UserState>().users()) {
    names.insert(name);
  }
  for (const auto& [name, user] : state.Get<RoleState>().users()) {
    names.insert(name);
  }
  for (const std::string& name : names) response->add_users(name);
  return absl::OkStatus();
}

absl::Status FillRole(const ClusterState& state,
                      const pb::AuthRoleGetRequest& request,
                      pb::AuthRoleGetResponse* response) {
  const auto& roles = state.Get<RoleState>().roles();
  const auto role = roles.find(request.role());
  if (role == roles.end()) return MakeError(Error::kRoleNotFound);
  for (const fsm::KeyPermission& granted : role->second.permissions()) {
    authpb::Permission& permission = *response->add_perm();
    permission.set_permtype(
        static_cast<authpb::Permission::Type>(granted.access()));
    permission.set_key(granted.key());
    permission.set_range_end(granted.range_end());
  }
  return absl::OkStatus();
}

absl::Status FillRoles(const ClusterState& state,
                       const pb::AuthRoleListRequest&,
                       pb::AuthRoleListResponse* response) {
  for (const auto& [name, role] : state.Get<RoleState>().roles()) {
    response->add_roles(name);
  }
  return absl::OkStatus();
}

void AddAuthQueries(MethodTable* table) {
  AddQuestion("/etcdserverpb.Auth/AuthStatus", FillStatus, table);
  AddQuestion("/etcdserverpb.Auth/UserGet", FillUser, table);
  AddQuestion("/etcdserverpb.Auth/UserList", FillUsers, table);
  AddQuestion("/etcdserverpb.Auth/RoleGet", FillRole, table);
  AddQuestion("/etcdserverpb.Auth/RoleList", FillRoles, table);
}

// ---- Passwords.

void LogIn(const EtcdContext& context, LoginQueue& logins,
           pb::AuthenticateRequest request,
           Reply<pb::AuthenticateResponse> reply) {
  logins.Check(
      request.name(), std::move(*request.mutable_password()),
      [context, name = request.name(),
       reply = std::move(reply)](const absl::Status& checked) mutable {
        if (!checked.ok()) return reply(checked);
        const Account account = FindAccount(context.accounts->state(), name);
        auto response = Headed<pb::AuthenticateResponse>(context);
        const absl::Duration ttl =
            absl::Nanoseconds(context.options.auth_token_ttl.nanoseconds());
        response.set_token(
            MakeAuthToken(*account.user, context.clock->WallNow() + ttl));
        reply(std::move(response));
      });
}

void AddAuthenticate(MethodTable* table) {
  table->Add<pb::AuthenticateRequest, pb::AuthenticateResponse>(
      "/etcdserverpb.Auth/Authenticate",
      {.serve = [context = table->context(),
                 logins = std::make_shared<LoginQueue>(table->context())](
                    pb::AuthenticateRequest request,
                    Reply<pb::AuthenticateResponse> reply) {
        context.accounts->Read(
            [context, logins, request = std::move(request),
             reply = std::move(reply)](const absl::Status& read) mutable {
              if (!read.ok()) return reply(EtcdErrorOf(read));
              if (!context.accounts->state().Get<RoleState>().enabled()) {
                return reply(MakeError(Error::kAuthNotEnabled));
              }
              LogIn(context, *logins, std::move(request), std::move(reply));
            });
      }});
}

}  // namespace

void AddAuthMethods(MethodTable* table) {
  AddChanges(table);
  AddAuthQueries(table);
  AddAuthenticate(table);
}

}  // namespace jaco::server
