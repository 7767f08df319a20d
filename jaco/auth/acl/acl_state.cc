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
                   "': a policy name has 1 to ", kNameBytesMax,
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
        const absl::Status status = change.has_put()
                                        ? Put(context, change.put())
                                        : Remove(context, change.remove());
        if (!status.ok()) return status;
        return "";
      });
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
