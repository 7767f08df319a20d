#include "jaco/auth/role/role_state.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state_audit.h"
#include "jaco/base/error.h"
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
  if (absl::Status status = Run(context, change); !status.ok()) return status;
  KeyAccess access = access_.row().value_or(KeyAccess());
  if (change.change_case() == KeyAccessChange::kEnable) {
    access.set_enabled(change.enable());
  }
  access.set_revision(access.revision() + 1);
  AuditEvent event = AuditOf(change);
  event.set_index(context.index.value());
  event.set_time_unix_ms(context.time_unix_ms);
  event.set_identity(std::string(context.identity));
  context.audit->Append(std::move(event));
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
    case KeyAccessChange::CHANGE_NOT_SET:
      break;
  }
  return MakeError(ErrorCode::kValidationFailed, "the change is empty");
}

// ---- Users.

absl::Status RoleState::AddUser(const CommandContext& context, User user) {
  if (absl::Status status = ValidateUser(user); !status.ok()) return status;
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
  if (absl::Status status = ValidateUser(user); !status.ok()) return status;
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
    permissions.erase(known);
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
