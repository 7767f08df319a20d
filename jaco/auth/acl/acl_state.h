// ACL policies and roles in the replicated state.

#ifndef JACO_AUTH_ACL_ACL_STATE_H_
#define JACO_AUTH_ACL_ACL_STATE_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl_state.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"

namespace jaco::fsm {

template <>
struct RowTraits<Policy> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "policy/";
  static Key KeyOf(const Policy& policy) { return policy.name(); }
};

template <>
struct RowTraits<AclRole> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "acl_role/";
  static Key KeyOf(const AclRole& role) { return role.id(); }
};

// Returns validation_failed unless `name` has 1 to 128 letters, digits, "-" and
// "_".
absl::Status CheckPolicyName(absl::string_view name);

class AclState final : public Resource {
 public:
  static constexpr absl::string_view kName = "acl";
  // The field number of PolicyChange in a `Command`.
  static constexpr int kCommand = 1004;
  static constexpr size_t kPoliciesMax = 1'000;
  static constexpr size_t kPolicyBytesMax = 64 << 10;
  static constexpr size_t kRolesMax = 1'000;
  static constexpr int kRolePoliciesMax = 64;
  static constexpr size_t kRoleDescriptionBytesMax = 256;

  AclState(Tables* tables, const StateLimits& /*limits*/)
      : policies_(tables, OnRestore::kReplaced),
        roles_(tables, OnRestore::kReplaced) {}

  const std::map<std::string, Policy>& policies() const {  // by name
    return policies_.rows();
  }

  const std::map<std::string, AclRole>& roles() const {  // by ID
    return roles_.rows();
  }
  // These return null if there is no such role.
  const AclRole* FindRole(const std::string& id) const {
    return roles_.Find(id);
  }
  const AclRole* FindRoleByName(absl::string_view name) const;

  void AddCommands(Commands* commands) override;

 private:
  absl::Status Apply(const CommandContext& context, const PolicyChange& change);
  absl::Status CheckRoleRow(const AclRole& role) const;
  absl::Status PutRole(const CommandContext& context, AclRole role);
  absl::Status Put(const CommandContext& context, Policy policy);
  absl::Status Remove(const CommandContext& context, const std::string& name);

  Table<Policy> policies_;
  Table<AclRole> roles_;
};

}  // namespace jaco::fsm

#endif  // JACO_AUTH_ACL_ACL_STATE_H_
