// The key store's users and roles in the replicated state. Commands carry
// password hashes that were computed beforehand.

#ifndef JACO_AUTH_ROLE_ROLE_STATE_H_
#define JACO_AUTH_ROLE_ROLE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"

namespace jaco::fsm {

template <>
struct RowTraits<KeyUser> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "key_user/";
  static Key KeyOf(const KeyUser& user) { return user.user().name(); }
};

template <>
struct RowTraits<KeyRole> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "key_role/";
  static Key KeyOf(const KeyRole& role) { return role.name(); }
};

template <>
struct RowTraits<KeyAccess> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "key_access";
  static Key KeyOf(const KeyAccess& /*access*/) { return {}; }
};

class RoleState final : public Resource {
 public:
  static constexpr absl::string_view kName = "role";
  // The field number of KeyAccessChange in a `Command`.
  static constexpr int kCommand = 1001;
  // Users with this role may do everything. The role exists even without a row.
  static constexpr absl::string_view kRootRole = "root";
  // While auth is enabled, this user must exist and have the root role.
  static constexpr absl::string_view kRootUser = "root";

  static constexpr size_t kUsersMax = 10'000;
  static constexpr size_t kRolesMax = 1'000;
  static constexpr int kPermissionsMax = 1'000;  // per role

  RoleState(Tables* tables, const StateLimits& /*limits*/)
      : users_(tables, OnRestore::kReplaced),
        roles_(tables, OnRestore::kReplaced),
        access_(tables, OnRestore::kReplaced) {}

  const std::map<std::string, KeyUser>& users() const {  // by name
    return users_.rows();
  }
  const std::map<std::string, KeyRole>& roles() const {  // by name
    return roles_.rows();
  }
  bool enabled() const {
    return access_.row().has_value() && access_.row()->enabled();
  }
  uint64_t revision() const {
    return access_.row().has_value() ? access_.row()->revision() : 0;
  }

  void AddCommands(Commands* commands) override;

 private:
  absl::StatusOr<std::string> Change(const CommandContext& context,
                                     const KeyAccessChange& change);
  absl::Status Run(const CommandContext& context,
                   const KeyAccessChange& change);
  absl::Status AddUser(const CommandContext& context, User user);
  absl::Status SetPassword(const CommandContext& context, User user);
  absl::Status RemoveUser(const std::string& name);
  absl::Status SetUserRole(const UserRole& user_role, bool granted);
  absl::Status AddRole(const std::string& name);
  absl::Status RemoveRole(const std::string& name);
  absl::Status SetPermission(const RolePermission& change, bool granted);
  absl::Status ReplaceAll(const CommandContext& context,
                          const KeyAccessSet& set);

  Table<KeyUser> users_;
  Table<KeyRole> roles_;
  SingleRow<KeyAccess> access_;
};

}  // namespace jaco::fsm

#endif  // JACO_AUTH_ROLE_ROLE_STATE_H_
