#include "jaco/kv/etcd/account_change.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/validate.h"
#include "jaco/kv/etcd/account.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/auth.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"

namespace jaco::server {
namespace {

using etcd::Error;
using etcd::MakeError;
using fsm::ClusterState;
using fsm::KeyAccessChange;
using fsm::RoleState;

// Returns OK if the etcd API may change the account. It may not change cluster
// operators.
absl::Status CheckAccount(const ClusterState& state, const std::string& name) {
  const Account account = FindAccount(state, name);
  if (account.user == nullptr) return MakeError(Error::kUserNotFound);
  return account.is_operator ? MakeError(Error::kInvalidAuthManagement)
                             : absl::OkStatus();
}

bool IsRole(const ClusterState& state, const std::string& name) {
  return name == RoleState::kRootRole ||
         state.Get<RoleState>().roles().contains(name);
}

bool IsEnabled(const ClusterState& state) {
  return state.Get<RoleState>().enabled();
}

}  // namespace

PlannedChange PlanEnable(const ClusterState& state,
                         const etcdserverpb::AuthEnableRequest&) {
  const Account root = FindAccount(state, std::string(RoleState::kRootUser));
  if (root.user == nullptr) return MakeError(Error::kRootUserMissing);
  if (!HasRole(root, RoleState::kRootRole)) {
    return MakeError(Error::kRootRoleMissing);
  }
  KeyAccessChange change;
  change.set_enable(true);
  return change;
}

PlannedChange PlanDisable(const ClusterState& /*state*/,
                          const etcdserverpb::AuthDisableRequest&) {
  KeyAccessChange change;
  change.set_enable(false);
  return change;
}

// ---- Users.

PlannedChange PlanUserAdd(const ClusterState& state, fsm::User user) {
  if (FindAccount(state, user.name()).user != nullptr) {
    return MakeError(Error::kUserExists);
  }
  KeyAccessChange change;
  *change.mutable_add_user() = std::move(user);
  return change;
}

PlannedChange PlanPassword(const ClusterState& state, fsm::User user) {
  const absl::Status may = CheckAccount(state, user.name());
  if (!may.ok()) return may;
  KeyAccessChange change;
  *change.mutable_set_password() = std::move(user);
  return change;
}

PlannedChange PlanUserDelete(
    const ClusterState& state,
    const etcdserverpb::AuthUserDeleteRequest& request) {
  if (IsEnabled(state) && request.name() == RoleState::kRootUser) {
    return MakeError(Error::kInvalidAuthManagement);
  }
  const absl::Status may = CheckAccount(state, request.name());
  if (!may.ok()) return may;
  KeyAccessChange change;
  change.set_remove_user(request.name());
  return change;
}

PlannedChange PlanUserGrantRole(
    const ClusterState& state,
    const etcdserverpb::AuthUserGrantRoleRequest& request) {
  // Operators already have the root role.
  const Account account = FindAccount(state, request.user());
  const bool has_root =
      account.is_operator && request.role() == RoleState::kRootRole;
  const absl::Status may = CheckAccount(state, request.user());
  if (!may.ok() && !has_root) return may;
  if (!IsRole(state, request.role())) return MakeError(Error::kRoleNotFound);
  KeyAccessChange change;
  if (has_root) return change;
  change.mutable_grant_role()->set_user(request.user());
  change.mutable_grant_role()->set_role(request.role());
  return change;
}

PlannedChange PlanUserRevokeRole(
    const ClusterState& state,
    const etcdserverpb::AuthUserRevokeRoleRequest& request) {
  if (IsEnabled(state) && request.name() == RoleState::kRootUser &&
      request.role() == RoleState::kRootRole) {
    return MakeError(Error::kInvalidAuthManagement);
  }
  const absl::Status may = CheckAccount(state, request.name());
  if (!may.ok()) return may;
  if (!HasRole(FindAccount(state, request.name()), request.role())) {
    return MakeError(Error::kRoleNotGranted);
  }
  KeyAccessChange change;
  change.mutable_revoke_role()->set_user(request.name());
  change.mutable_revoke_role()->set_role(request.role());
  return change;
}

// ---- Roles.

PlannedChange PlanRoleAdd(const ClusterState& state,
                          const etcdserverpb::AuthRoleAddRequest& request) {
  if (request.name().empty()) return MakeError(Error::kRoleNameEmpty);
  if (state.Get<RoleState>().roles().contains(request.name())) {
    return MakeError(Error::kRoleExists);
  }
  KeyAccessChange change;
  change.set_add_role(request.name());
  return change;
}

PlannedChange PlanRoleDelete(
    const ClusterState& state,
    const etcdserverpb::AuthRoleDeleteRequest& request) {
  if (IsEnabled(state) && request.role() == RoleState::kRootRole) {
    return MakeError(Error::kInvalidAuthManagement);
  }
  if (!state.Get<RoleState>().roles().contains(request.role())) {
    return MakeError(Error::kRoleNotFound);
  }
  KeyAccessChange change;
  change.set_remove_role(request.role());
  return change;
}

PlannedChange PlanGrantPermission(
    const ClusterState& state,
    const etcdserverpb::AuthRoleGrantPermissionRequest& request) {
  const authpb::Permission& wanted = request.perm();
  if (!request.has_perm()) return MakeError(Error::kPermissionNotGiven);
  if (kv::IsEmpty(kv::RangeOf(wanted.key(), wanted.range_end())) ||
      !fsm::KeyPermission::Access_IsValid(wanted.permtype())) {
    return MakeError(Error::kInvalidAuthManagement);
  }
  if (!state.Get<RoleState>().roles().contains(request.name())) {
    return MakeError(Error::kRoleNotFound);
  }
  KeyAccessChange change;
  fsm::RolePermission& grant = *change.mutable_grant_permission();
  grant.set_role(request.name());
  grant.mutable_permission()->set_access(
      static_cast<fsm::KeyPermission::Access>(wanted.permtype()));
  grant.mutable_permission()->set_key(wanted.key());
  grant.mutable_permission()->set_range_end(wanted.range_end());
  return change;
}

PlannedChange PlanRevokePermission(
    const ClusterState& state,
    const etcdserverpb::AuthRoleRevokePermissionRequest& request) {
  const auto& roles = state.Get<RoleState>().roles();
  const auto role = roles.find(request.role());
  if (role == roles.end()) return MakeError(Error::kRoleNotFound);
  const auto& granted = role->second.permissions();
  const bool is_granted = std::any_of(
      granted.begin(), granted.end(), [&](const fsm::KeyPermission& known) {
        return known.key() == request.key() &&
               known.range_end() == request.range_end();
      });
  if (!is_granted) return MakeError(Error::kPermissionNotGranted);
  KeyAccessChange change;
  fsm::RolePermission& revoke = *change.mutable_revoke_permission();
  revoke.set_role(request.role());
  revoke.mutable_permission()->set_key(request.key());
  revoke.mutable_permission()->set_range_end(request.range_end());
  return change;
}

absl::Status ChangeErrorOf(const absl::Status& status) {
  const ErrorCode code = CodeOf(status);
  const bool is_late =
      code == ErrorCode::kConflict || code == ErrorCode::kNotFound;
  return is_late ? MakeError(Error::kAuthRevisionOld) : EtcdErrorOf(status);
}

std::string IdentityOf(const ClusterState& state, const CallMetadata& caller) {
  if (!caller.identity.empty()) return caller.identity;
  std::string name = UserOfAuthToken(state, caller.token);
  if (name.empty()) name = caller.certificate_name;
  return name.empty() ? "" : fsm::UserIdentity(name);
}

}  // namespace jaco::server
