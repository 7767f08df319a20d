#include "jaco/resources/token/token_service_rights.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/fsm/validate.h"
#include "jaco/resources/acl/acl_state.h"
#include "jaco/server/rights.h"

namespace jaco::server {
namespace {

void SortNames(std::vector<std::string>& names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

absl::Status CheckRole(const std::string& role) {
  Rights unused;
  if (role.size() <= fsm::kNameBytesMax && IsUtf8(role) &&
      AddRole(role, &unused)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("there is no role \"", absl::CHexEscape(role.substr(0, 64)),
                   "\"; there are read-only, metrics, jobs, variables, "
                   "keys:ROLE, agent, operator and privileged"));
}

// Among the rules for the one namespace, those with the closest name count. For
// variables all do, each at its distance.
void AddRules(std::vector<const fsm::PolicyRule*> rules, Rights* rights) {
  uint32_t closest = UINT32_MAX;
  for (const fsm::PolicyRule* rule : rules) {
    if (rule->of_namespace()) closest = std::min(closest, rule->distance());
    for (const fsm::PathRule& path : rule->variables()) {
      rights->variables.push_back({path.glob(), path.uses(), rule->distance()});
    }
  }
  std::erase_if(rules, [closest](const fsm::PolicyRule* rule) {
    return rule->of_namespace() && rule->distance() != closest;
  });
  uint32_t denied = 0;
  bool denies_namespace = false;
  for (const fsm::PolicyRule* rule : rules) {
    rights->granted |= rule->granted();
    denied |= rule->denied();
    denies_namespace |= rule->of_namespace() && rule->denied() != 0;
  }
  if (denies_namespace) denied |= kPartsOfSubmitting | kReadScaling;
  rights->granted &= ~denied;
  if (denies_namespace) rights->variables.clear();
  rights->all_variables &= !denies_namespace;
}

}  // namespace

absl::Status SettleRoles(IssueTokenRequest* request) {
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
    status.Update(MakeError(ErrorCode::kValidationFailed,
                            "operators may do all that roles and policies "
                            "allow: name the one or the others"));
  }
  if (is_operator && (request->read_only || request->agent)) {
    status.Update(MakeError(
        ErrorCode::kValidationFailed,
        "an operator is neither read-only nor an agent: name one of them"));
  }
  return status;
}

std::shared_ptr<const Rights> RightsOf(const fsm::Token& token,
                                       const fsm::ClusterState& state) {
  if (!token.has_scope()) return nullptr;
  const auto rights = std::make_shared<Rights>();
  for (const std::string& role : token.scope().roles()) AddRole(role, &*rights);
  std::vector<const fsm::PolicyRule*> rules;
  const auto& policies = state.Get<fsm::AclState>().policies();
  for (const std::string& name : token.scope().policies()) {
    rights->policies.push_back(name);
    const auto policy = policies.find(name);
    if (policy == policies.end()) continue;
    for (const auto& rule : policy->second.rules()) rules.push_back(&rule);
  }
  AddRules(std::move(rules), &*rights);
  return rights;
}

}  // namespace jaco::server
