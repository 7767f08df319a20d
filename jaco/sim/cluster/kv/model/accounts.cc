#include "jaco/sim/cluster/kv/model/accounts.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/auth/role/role_state.pb.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {
namespace {

using Change = fsm::KeyAccessChange;

std::optional<Error> Unless(bool holds, Error error) {
  return holds ? std::nullopt : std::optional(error);
}

Span GrantedSpan(const fsm::RolePermission& grant) {
  return {grant.permission().key(), grant.permission().range_end()};
}

// Returns an error if `change` needs an object that is missing, or adds one
// that exists.
std::optional<Error> ConflictOf(const Accounts& accounts,
                                const Change& change) {
  const auto& users = accounts.users;
  const auto& roles = accounts.roles;
  switch (change.change_case()) {
    case Change::kAddUser:
      return Unless(!users.contains(change.add_user().name()),
                    Error::kUserExists);
    case Change::kSetPassword:
      return Unless(users.contains(change.set_password().name()),
                    Error::kUserNotFound);
    case Change::kRemoveUser:
      return Unless(users.contains(change.remove_user()), Error::kUserNotFound);
    case Change::kGrantRole:
      if (!users.contains(change.grant_role().user()))
        return Error::kUserNotFound;
      return Unless(change.grant_role().role() == kRoot ||
                        roles.contains(change.grant_role().role()),
                    Error::kRoleNotFound);
    case Change::kRevokeRole:
      if (!users.contains(change.revoke_role().user()))
        return Error::kUserNotFound;
      return Unless(accounts.HasRole(change.revoke_role().user(),
                                     change.revoke_role().role()),
                    Error::kRoleNotGranted);
    case Change::kAddRole:
      if (change.add_role().empty()) return Error::kRoleNameEmpty;
      return Unless(!roles.contains(change.add_role()), Error::kRoleExists);
    case Change::kRemoveRole:
      return Unless(roles.contains(change.remove_role()), Error::kRoleNotFound);
    case Change::kGrantPermission:
      return Unless(roles.contains(change.grant_permission().role()),
                    Error::kRoleNotFound);
    case Change::kRevokePermission: {
      const auto role = roles.find(change.revoke_permission().role());
      if (role == roles.end()) return Error::kRoleNotFound;
      return Unless(
          role->second.contains(GrantedSpan(change.revoke_permission())),
          Error::kPermissionNotGranted);
    }
    default:
      return std::nullopt;
  }
}

}  // namespace

uint64_t Accounts::PasswordOf(const std::string& user) const {
  return users.contains(user) ? users.at(user).password : 0;
}

bool Accounts::HasRole(const std::string& user, const std::string& role) const {
  return users.contains(user) && users.at(user).roles.contains(role);
}

// The first key that no permission covers is either the start of `span` or the
// end of a permission, so it is enough to test those keys.
bool Accounts::Permits(const std::string& user, authpb::Permission::Type use,
                       const Span& span) const {
  if (HasRole(user, kRoot)) return true;
  std::vector<Span> granted;
  std::vector<std::string> borders = {span.key};
  for (const auto& [name, role] : roles) {
    if (!HasRole(user, name)) continue;
    for (const auto& [keys, type] : role) {
      if (type != use && type != authpb::Permission::READWRITE) continue;
      granted.push_back(keys);
      borders.push_back(keys.end.empty() ? keys.key + '\0' : keys.end);
    }
  }
  return std::ranges::all_of(borders, [&](const std::string& key) {
    return !span.Contains(key) ||
           std::ranges::any_of(
               granted, [&](const Span& keys) { return keys.Contains(key); });
  });
}

std::optional<Error> Accounts::Refusal(const Change& change) const {
  if (change.enable()) {
    if (!users.contains(kRoot)) return Error::kRootUserMissing;
    return Unless(HasRole(kRoot, kRoot), Error::kRootRoleMissing);
  }
  const bool removes_root = change.remove_user() == kRoot ||
                            change.remove_role() == kRoot ||
                            (change.revoke_role().user() == kRoot &&
                             change.revoke_role().role() == kRoot);
  if (enabled && removes_root) return Error::kInvalidAuthManagement;
  if (change.has_grant_permission()) {
    if (!change.grant_permission().has_permission())
      return Error::kPermissionNotGiven;
    if (GrantedSpan(change.grant_permission()).empty() ||
        change.grant_permission().permission().access() >
            fsm::KeyPermission::READ_AND_WRITE) {
      return Error::kInvalidAuthManagement;
    }
  }
  return ConflictOf(*this, change);
}

bool Accounts::Apply(const Change& change, uint64_t index) {
  if (ConflictOf(*this, change).has_value()) return false;
  switch (change.change_case()) {
    case Change::kEnable:
      enabled = change.enable();
      break;
    case Change::kAddUser:
      users[change.add_user().name()].password = index;
      break;
    case Change::kSetPassword:
      users[change.set_password().name()].password = index;
      break;
    case Change::kRemoveUser:
      users.erase(change.remove_user());
      break;
    case Change::kGrantRole:
      users[change.grant_role().user()].roles.insert(
          change.grant_role().role());
      break;
    case Change::kRevokeRole:
      users[change.revoke_role().user()].roles.erase(
          change.revoke_role().role());
      break;
    case Change::kAddRole:
      roles[change.add_role()] = {};
      break;
    case Change::kRemoveRole:
      roles.erase(change.remove_role());
      for (auto& [name, user] : users) user.roles.erase(change.remove_role());
      break;
    case Change::kGrantPermission: {
      const fsm::RolePermission& grant = change.grant_permission();
      roles[grant.role()][GrantedSpan(grant)] =
          static_cast<authpb::Permission::Type>(grant.permission().access());
      break;
    }
    case Change::kRevokePermission:
      roles[change.revoke_permission().role()].erase(
          GrantedSpan(change.revoke_permission()));
      break;
    default:
      return false;
  }
  ++revision;
  return true;
}

std::optional<Change> AccountChangeOf(const Message& request) {
  Change change;
  if (Is<pb::AuthEnableRequest, pb::AuthDisableRequest>(request)) {
    change.set_enable(Is<pb::AuthEnableRequest>(request));
  }
  if (const auto* add = As<pb::AuthUserAddRequest>(request)) {
    change.mutable_add_user()->set_name(add->name());
  }
  if (const auto* set = As<pb::AuthUserChangePasswordRequest>(request)) {
    change.mutable_set_password()->set_name(set->name());
  }
  if (const auto* remove = As<pb::AuthUserDeleteRequest>(request)) {
    change.set_remove_user(remove->name());
  }
  if (const auto* grant = As<pb::AuthUserGrantRoleRequest>(request)) {
    change.mutable_grant_role()->set_user(grant->user());
    change.mutable_grant_role()->set_role(grant->role());
  }
  if (const auto* revoke = As<pb::AuthUserRevokeRoleRequest>(request)) {
    change.mutable_revoke_role()->set_user(revoke->name());
    change.mutable_revoke_role()->set_role(revoke->role());
  }
  if (const auto* add = As<pb::AuthRoleAddRequest>(request)) {
    change.set_add_role(add->name());
  }
  if (const auto* remove = As<pb::AuthRoleDeleteRequest>(request)) {
    change.set_remove_role(remove->role());
  }
  if (const auto* grant = As<pb::AuthRoleGrantPermissionRequest>(request)) {
    change.mutable_grant_permission()->set_role(grant->name());
    if (grant->has_perm()) {
      auto& permission =
          *change.mutable_grant_permission()->mutable_permission();
      permission = RequestFor<fsm::KeyPermission>(
          {grant->perm().key(), grant->perm().range_end()});
      permission.set_access(
          static_cast<fsm::KeyPermission::Access>(grant->perm().permtype()));
    }
  }
  if (const auto* revoke = As<pb::AuthRoleRevokePermissionRequest>(request)) {
    change.mutable_revoke_permission()->set_role(revoke->role());
    *change.mutable_revoke_permission()->mutable_permission() =
        RequestFor<fsm::KeyPermission>({revoke->key(), revoke->range_end()});
  }
  if (change.change_case() == Change::CHANGE_NOT_SET) return std::nullopt;
  return change;
}

}  // namespace jaco::sim::key_api
