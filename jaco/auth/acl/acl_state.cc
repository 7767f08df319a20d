#include "jaco/auth/acl/acl_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {

absl::Status CheckPolicyName(absl::string_view name) {
  const auto may_be = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  if (!name.empty() && name.size() <= kNameBytesMax &&
      std::all_of(name.begin(), name.end(), may_be)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("invalid name '", absl::CHexEscape(name.substr(0, 64)),
                   "': a policy or role name has 1 to ", kNameBytesMax,
                   " letters, digits, \"-\" and \"_\""));
}

void AclState::AddCommands(Commands* commands) {
  commands->Handle<PolicyChange>(
      kCommand,
      [this](const CommandContext& context,
             const PolicyChange& change) -> absl::StatusOr<std::string> {
        if (!context.has_cluster) {
          return MakeError(
              ErrorCode::kClusterUninitialized,
              "cannot change policies: the cluster is not initialized");
        }
        const absl::Status status = Apply(context, change);
        if (!status.ok()) return status;
        const AclRole* const role =
            FindRole(change.has_create_role() ? change.create_role().id()
                                              : change.update_role().id());
        return role == nullptr ? "" : role->SerializeAsString();
      });
}

const AclRole* AclState::FindRoleByName(absl::string_view name) const {
  for (const auto& [id, role] : roles()) {
    if (role.name() == name) return &role;
  }
  return nullptr;
}

absl::Status AclState::Apply(const CommandContext& context,
                             const PolicyChange& change) {
  if (change.has_expected_index()) {
    const Policy* const policy = policies_.Find(change.put().name());
    const AclRole* const role =
        change.has_update_role() ? FindRole(change.update_role().id())
                                 : FindRoleByName(change.create_role().name());
    absl::Status status = CheckModifyIndex(
        change.expected_index(), policy != nullptr ? policy->modify_index()
                                 : role != nullptr ? role->modify_index()
                                                   : 0);
    if (!status.ok()) return status;
  }
  if (change.has_put()) return Put(context, change.put());
  if (change.has_create_role()) return PutRole(context, change.create_role());
  if (!change.has_update_role() && !change.has_remove_role()) {
    return Remove(context, change.remove());
  }
  const AclRole* const known =
      FindRole(change.has_update_role() ? change.update_role().id()
                                        : change.remove_role());
  if (known == nullptr) {
    return MakeError(ErrorCode::kNotFound, "ACL role not found");
  }
  if (change.has_update_role()) return PutRole(context, change.update_role());
  context.Audit(AUDIT_TYPE_ROLE_CHANGE, "removed", known->name());
  roles_.Remove(change.remove_role());
  return absl::OkStatus();
}

absl::Status AclState::CheckRoleRow(const AclRole& role) const {
  absl::Status status = CheckPolicyName(role.name());
  status.Update(ValidateName("role ID", role.id()));
  const auto refuse = [&status](const auto&... why) {
    status.Update(
        MakeError(ErrorCode::kValidationFailed, absl::StrCat(why...)));
  };
  if (role.policies().empty() || role.policies_size() > kRolePoliciesMax ||
      role.description().size() > kRoleDescriptionBytesMax) {
    refuse("a role has 1 to ", kRolePoliciesMax,
           " policies and a description of at most ", kRoleDescriptionBytesMax,
           " bytes");
  }
  for (const std::string& name : role.policies()) {
    status.Update(CheckPolicyName(name));
    if (policies_.Find(name) == nullptr) refuse("cannot find policy ", name);
  }
  const AclRole* const other = FindRoleByName(role.name());
  if (other != nullptr && other->id() != role.id()) {
    refuse("role with name ", role.name(), " already exists");
  }
  return status;
}

absl::Status AclState::PutRole(const CommandContext& context, AclRole role) {
  if (absl::Status status = CheckRoleRow(role); !status.ok()) return status;
  const AclRole* const known = FindRole(role.id());
  if (known == nullptr && roles().size() >= kRolesMax) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("there are ", kRolesMax, " roles already; delete some"));
  }
  role.set_modify_index(context.index.value());
  role.set_create_index(known == nullptr ? context.index.value()
                                         : known->create_index());
  context.Audit(AUDIT_TYPE_ROLE_CHANGE, "put", role.name());
  roles_.Put(std::move(role));
  return absl::OkStatus();
}

absl::Status AclState::Put(const CommandContext& context, Policy policy) {
  if (absl::Status status = CheckPolicyName(policy.name()); !status.ok()) {
    return status;
  }
  if (policy.ByteSizeLong() > kPolicyBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("a policy has ", kPolicyBytesMax, " bytes at most"));
  }
  const Policy* known = policies_.Find(policy.name());
  if (known == nullptr && policies().size() >= kPoliciesMax) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("there are ", kPoliciesMax,
                                  " policies already; delete some"));
  }
  policy.set_modify_index(context.index.value());
  policy.set_create_index(known == nullptr ? context.index.value()
                                           : known->create_index());
  context.Audit(AUDIT_TYPE_POLICY_CHANGE, "put", policy.name());
  policies_.Put(std::move(policy));
  return absl::OkStatus();
}

absl::Status AclState::Remove(const CommandContext& context,
                              const std::string& name) {
  if (policies_.Find(name) == nullptr) return CheckPolicyName(name);
  context.Audit(AUDIT_TYPE_POLICY_CHANGE, "removed", name);
  policies_.Remove(name);
  return absl::OkStatus();
}

}  // namespace jaco::fsm
