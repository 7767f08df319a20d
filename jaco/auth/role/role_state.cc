#include "jaco/auth/role/role_state.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state_audit.h"
#include "jaco/auth/user/bcrypt.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {
namespace {

absl::Status NotFound(absl::string_view kind, const std::string& name) {
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("no ", kind, " \"", name, "\""));
}

absl::Status Exists(absl::string_view kind, const std::string& name) {
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("there is a ", kind, " \"", name, "\""));
}

absl::Status TooMany(absl::string_view kind, size_t max) {
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("there are ", max, " ", kind, " already"));
}

bool IsForSameKeys(const KeyPermission& a, const KeyPermission& b) {
  return a.key() == b.key() && a.range_end() == b.range_end();
}

bool IsBefore(const KeyPermission& a, const KeyPermission& b) {
  return std::pair(a.key(), a.range_end()) < std::pair(b.key(), b.range_end());
}

absl::Status ValidateKeyUser(const CommandContext& context, const User& user) {
  const bool allows_bcrypt =
      context.feature_level >= static_cast<uint32_t>(Feature::kEtcdPasswords);
  return allows_bcrypt && UsesBcrypt(user) ? ValidateBcryptUser(user)
                                           : ValidateUser(user);
}

absl::Status ValidateAccessSet(const KeyAccessSet& set) {
  const auto invalid = [](const auto&... problem) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("cannot import users and roles: ", problem...));
  };
  if (std::cmp_greater(set.users_size(), RoleState::kUsersMax) ||
      std::cmp_greater(set.roles_size(), RoleState::kRolesMax)) {
    return invalid("the limits are ", RoleState::kUsersMax, " users and ",
                   RoleState::kRolesMax, " roles");
  }
  for (const KeyUser& row : set.users()) {
    if (absl::Status s = ValidateBcryptUser(row.user()); !s.ok()) return s;
  }
  for (const KeyRole& role : set.roles()) {
    if (role.name().empty() ||
        role.permissions_size() > RoleState::kPermissionsMax) {
      return invalid("a role needs a name and at most ",
                     RoleState::kPermissionsMax, " permissions");
    }
  }
  return absl::OkStatus();
}

}  // namespace

void RoleState::AddCommands(Commands* commands) {
  commands->Handle<KeyAccessChange>(
      kCommand,
      [this](const CommandContext& context, const KeyAccessChange& change) {
        return Change(context, change);
      });
}

absl::StatusOr<std::string> RoleState::Change(const CommandContext& context,
                                              const KeyAccessChange& change) {
  if (!context.has_cluster) {
    return MakeError(
        ErrorCode::kClusterUninitialized,
        "cannot change users or roles: the cluster is not initialized");
  }
  if (change.replace_all().only_if_unchanged() && revision() != 0) {
    return std::string();
  }
  if (absl::Status status = Run(context, change); !status.ok()) return status;
  KeyAccess access = access_.row().value_or(KeyAccess());
  if (change.change_case() == KeyAccessChange::kEnable) {
    access.set_enabled(change.enable());
  } else if (change.has_replace_all()) {
    access.set_enabled(change.replace_all().enabled());
  }
  access.set_revision(access.revision() + 1);
  AuditEvent event = AuditOf(change);
  event.set_index(context.index.value());
  event.set_time_unix_ms(context.time_unix_ms);
  event.set_identity(std::string(context.identity));
  context.audit->Append(event);
  return access_.Put(std::move(access));
}

absl::Status RoleState::Run(const CommandContext& context,
                            const KeyAccessChange& change) {
  switch (change.change_case()) {
    case KeyAccessChange::kEnable:
      return absl::OkStatus();
    case KeyAccessChange::kAddUser:
      return AddUser(context, change.add_user());
    case KeyAccessChange::kSetPassword:
      return SetPassword(context, change.set_password());
    case KeyAccessChange::kRemoveUser:
      return RemoveUser(change.remove_user());
    case KeyAccessChange::kGrantRole:
      return SetUserRole(change.grant_role(), true);
    case KeyAccessChange::kRevokeRole:
      return SetUserRole(change.revoke_role(), false);
    case KeyAccessChange::kAddRole:
      return AddRole(change.add_role());
    case KeyAccessChange::kRemoveRole:
      return RemoveRole(change.remove_role());
    case KeyAccessChange::kGrantPermission:
      return SetPermission(change.grant_permission(), true);
    case KeyAccessChange::kRevokePermission:
      return SetPermission(change.revoke_permission(), false);
    case KeyAccessChange::kReplaceAll:
      return ReplaceAll(context, change.replace_all());
    case KeyAccessChange::CHANGE_NOT_SET:
      break;
  }
  return MakeError(ErrorCode::kValidationFailed, "the change is empty");
}

absl::Status RoleState::ReplaceAll(const CommandContext& context,
                                   const KeyAccessSet& set) {
  if (absl::Status status = ValidateAccessSet(set); !status.ok()) return status;
  while (!users().empty()) users_.Remove(std::string(users().begin()->first));
  while (!roles().empty()) roles_.Remove(std::string(roles().begin()->first));
  for (KeyUser row : set.users()) {
    row.mutable_user()->set_create_index(context.index.value());
    row.mutable_user()->set_modify_index(context.index.value());
    auto& held = *row.mutable_roles();
    std::sort(held.begin(), held.end());
    held.erase(std::unique(held.begin(), held.end()), held.end());
    users_.Put(std::move(row));
  }
  for (KeyRole row : set.roles()) {
    auto& permissions = *row.mutable_permissions();
    std::stable_sort(permissions.begin(), permissions.end(), IsBefore);
    roles_.Put(std::move(row));
  }
  return absl::OkStatus();
}

// ---- Users.

absl::Status RoleState::AddUser(const CommandContext& context, User user) {
  if (absl::Status status = ValidateKeyUser(context, user); !status.ok())
    return status;
  if (users_.Find(user.name()) != nullptr) return Exists("user", user.name());
  if (users().size() >= kUsersMax) return TooMany("users", kUsersMax);
  user.set_create_index(context.index.value());
  user.set_modify_index(context.index.value());
  KeyUser row;
  *row.mutable_user() = std::move(user);
  users_.Put(std::move(row));
  return absl::OkStatus();
}

absl::Status RoleState::SetPassword(const CommandContext& context, User user) {
  if (absl::Status status = ValidateKeyUser(context, user); !status.ok())
    return status;
  const KeyUser* known = users_.Find(user.name());
  if (known == nullptr) return NotFound("user", user.name());
  KeyUser row = *known;
  user.set_create_index(known->user().create_index());
  user.set_modify_index(context.index.value());
  *row.mutable_user() = std::move(user);
  users_.Put(std::move(row));
  return absl::OkStatus();
}

absl::Status RoleState::RemoveUser(const std::string& name) {
  if (users_.Find(name) == nullptr) return NotFound("user", name);
  users_.Remove(name);
  return absl::OkStatus();
}

absl::Status RoleState::SetUserRole(const UserRole& user_role, bool granted) {
  const KeyUser* user = users_.Find(user_role.user());
  if (user == nullptr) return NotFound("user", user_role.user());
  const std::string& role = user_role.role();
  if (granted && role != kRootRole && roles_.Find(role) == nullptr) {
    return NotFound("role", role);
  }
  KeyUser row = *user;
  auto& roles = *row.mutable_roles();
  const auto place = std::lower_bound(roles.begin(), roles.end(), role);
  const bool has_role = place != roles.end() && *place == role;
  if (granted && !has_role) {
    row.add_roles(role);
    std::sort(roles.begin(), roles.end());
  } else if (!granted && !has_role) {
    return NotFound("role of the user", role);
  } else if (!granted) {
    roles.erase(place);
  }
  users_.Put(std::move(row));
  return absl::OkStatus();
}

// ---- Roles.

absl::Status RoleState::AddRole(const std::string& name) {
  if (absl::Status status = ValidateUserName(name); !status.ok()) {
    return status;
  }
  if (roles_.Find(name) != nullptr) return Exists("role", name);
  if (roles().size() >= kRolesMax) return TooMany("roles", kRolesMax);
  KeyRole row;
  row.set_name(name);
  roles_.Put(std::move(row));
  return absl::OkStatus();
}

absl::Status RoleState::RemoveRole(const std::string& name) {
  if (roles_.Find(name) == nullptr) return NotFound("role", name);
  std::vector<KeyUser> holders;
  for (const auto& [user_name, user] : users()) {
    const auto& held = user.roles();
    if (std::binary_search(held.begin(), held.end(), name)) {
      holders.push_back(user);
    }
  }
  for (KeyUser& user : holders) {
    auto& held = *user.mutable_roles();
    held.erase(std::lower_bound(held.begin(), held.end(), name));
    users_.Put(std::move(user));
  }
  roles_.Remove(name);
  return absl::OkStatus();
}

absl::Status RoleState::SetPermission(const RolePermission& change,
                                      bool granted) {
  const KeyRole* role = roles_.Find(change.role());
  if (role == nullptr) return NotFound("role", change.role());
  KeyRole row = *role;
  auto& permissions = *row.mutable_permissions();
  const auto known = std::find_if(
      permissions.begin(), permissions.end(), [&](const KeyPermission& other) {
        return IsForSameKeys(other, change.permission());
      });
  if (known != permissions.end()) {
    // A role from etcd may have several permissions for the same keys.
    permissions.erase(known, std::upper_bound(known, permissions.end(),
                                              change.permission(), IsBefore));
  } else if (!granted) {
    return NotFound("permission of the role", change.role());
  } else if (permissions.size() >= kPermissionsMax) {
    return TooMany("permissions", kPermissionsMax);
  }
  if (granted) {
    *row.add_permissions() = change.permission();
    std::sort(permissions.begin(), permissions.end(), IsBefore);
  }
  roles_.Put(std::move(row));
  return absl::OkStatus();
}

}  // namespace jaco::fsm
