#include "jaco/auth/token/token_permissions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/permissions.h"

namespace jaco::server {
namespace {

void SortNames(std::vector<std::string>& names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

absl::Status CheckRole(const std::string& role) {
  Permissions unused;
  if (role.size() <= fsm::kNameBytesMax && IsUtf8(role) &&
      (absl::StartsWith(role, kAclRolePrefix) || AddRole(role, &unused))) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(
          "unknown role \"", absl::CHexEscape(role.substr(0, 64)),
          "\"; valid roles are read-only, metrics, jobs, raw-exec, exec, "
          "node-exec, files, variables, keys:ROLE, acl:ROLE, agent, operator "
          "and privileged"));
}

template <typename Rows>
std::vector<VariableRule> PathRulesOf(const Rows& rows) {
  std::vector<VariableRule> rules;
  rules.reserve(rows.size());
  for (const fsm::PathRule& row : rows)
    rules.push_back({row.glob(), row.uses()});
  return rules;
}

// Returns the cluster-wide permissions that the policy denies.
uint32_t AddPolicyRules(const fsm::Policy& policy, Permissions* rights) {
  uint32_t denied = 0;
  for (const fsm::PolicyRule& rule : policy.rules()) {
    if (rule.of_namespace()) {
      rights->namespaces.push_back(
          {"default", rule.granted(), rule.denied() != 0,
           PathRulesOf(rule.variables()), rule.distance()});
    } else {
      rights->granted |= rule.granted();
      denied |= rule.denied();
    }
  }
  for (const fsm::NamespaceBlock& block : policy.namespaces()) {
    rights->namespaces.push_back({block.glob(), block.granted(), block.denies(),
                                  PathRulesOf(block.variables())});
    for (const fsm::JobBlock& job : block.jobs()) {
      rights->namespaces.back().jobs.push_back({job.glob(), job.granted()});
    }
  }
  for (const fsm::PathRule& volume : policy.host_volumes()) {
    rights->volumes.push_back({volume.glob(), volume.uses()});
  }
  return denied;
}

}  // namespace

absl::Status NormalizeRoles(IssueTokenRequest* request) {
  std::vector<std::string>& roles = request->roles;
  request->read_only |= std::erase(roles, "read-only") > 0;
  request->allow_privileged |= std::erase(roles, "privileged") > 0;
  request->agent |= std::erase(roles, "agent") > 0;
  const bool is_operator = std::erase(roles, "operator") > 0;
  SortNames(roles);
  SortNames(request->policies);
  absl::Status status;
  for (const std::string& role : roles) status.Update(CheckRole(role));
  for (const std::string& name : request->policies) {
    status.Update(fsm::CheckPolicyName(name));
  }
  if ((is_operator || request->allow_privileged) &&
      !(roles.empty() && request->policies.empty())) {
    status.Update(
        MakeError(ErrorCode::kValidationFailed,
                  "an operator token already has every permission of roles and "
                  "policies: specify either operator or the others"));
  }
  if (is_operator && (request->read_only || request->agent)) {
    status.Update(MakeError(ErrorCode::kValidationFailed,
                            "an operator token cannot also be read-only or an "
                            "agent token: specify only one of them"));
  }
  return status;
}

std::shared_ptr<const Permissions> PermissionsOf(
    const fsm::Token& token, const fsm::ClusterState& state) {
  if (!token.has_scope()) return nullptr;
  const auto rights = std::make_shared<Permissions>();
  for (const std::string& role : token.scope().roles()) AddRole(role, &*rights);
  uint64_t denied = 0;
  const auto& acl = state.Get<fsm::AclState>();
  std::vector<std::string>& names = rights->policies;
  names.assign(token.scope().policies().begin(),
               token.scope().policies().end());
  for (const std::string& id : token.scope().role_ids()) {
    const fsm::AclRole* const role = acl.FindRole(id);
    if (role == nullptr) continue;
    rights->role_ids.push_back(id);
    names.insert(names.end(), role->policies().begin(), role->policies().end());
  }
  SortNames(names);
  const auto& policies = acl.policies();
  for (const std::string& name : names) {
    const auto policy = policies.find(name);
    if (policy == policies.end()) continue;
    denied |= AddPolicyRules(policy->second, &*rights);
  }
  rights->granted &= ~denied;
  return rights;
}

Permissions PermissionsOfTask(const fsm::PolicyWorkload& task,
                              const fsm::AclState& acl) {
  const auto covers = [](const std::string& wanted, const std::string& name) {
    return wanted.empty() || wanted == name;
  };
  Permissions rights;
  for (const auto& [name, policy] : acl.policies()) {
    const fsm::PolicyWorkload& to = policy.workload();
    if (to.name_space() == task.name_space() && covers(to.job(), task.job()) &&
        covers(to.group(), task.group()) && covers(to.task(), task.task())) {
      AddPolicyRules(policy, &rights);
    }
  }
  return rights;
}

}  // namespace jaco::server
