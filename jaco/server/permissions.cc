#include "jaco/server/permissions.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::server {
namespace {

bool MatchesGlob(absl::string_view glob, absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(glob, '*');
  if (parts.size() == 1) return glob == text;
  if (!absl::ConsumePrefix(&text, parts.front())) return false;
  for (size_t i = 1; i + 1 < parts.size(); ++i) {
    const size_t at = text.find(parts[i]);
    if (at == text.npos) return false;
    text.remove_prefix(at + parts[i].size());
  }
  return absl::EndsWith(text, parts.back());
}

}  // namespace

bool AddRole(absl::string_view role, Permissions* rights) {
  if (role == "jobs") {
    rights->granted |= kListJobs | kParseJobs | kReadJobs | kSubmitJobs |
                       kReadLogs | kSteerTasks | kReadHosts;
  } else if (role == "variables") {
    rights->all_variables = true;
  } else if (absl::ConsumePrefix(&role, kKeyRolePrefix)) {
    std::vector<std::string>& roles = rights->key_roles;
    roles.emplace(std::upper_bound(roles.begin(), roles.end(), role), role);
    return !role.empty();
  } else {
    return role == "metrics";  // Any token may read metrics.
  }
  return true;
}

int GlobDistance(absl::string_view glob, absl::string_view text) {
  if (!MatchesGlob(glob, text)) return -1;
  const auto stars = static_cast<size_t>(std::ranges::count(glob, '*'));
  if (stars == 0) return 0;
  return static_cast<int>(2 * (text.size() + stars - glob.size()) + 1);
}

bool May(const Caller& caller, TokenPermission right) {
  uint32_t enough = right;
  if ((right & kPartsOfSubmitting) != 0) enough |= kSubmitJobs;
  if (right == kReadScaling) enough |= kReadJobs;
  return caller.rights == nullptr || (caller.rights->granted & enough) != 0;
}

// If several globs match equally closely, the first in sort order applies.
bool May(const Caller& caller, VariableUse use, absl::string_view path) {
  if (caller.rights == nullptr) return true;
  std::optional<std::pair<uint32_t, absl::string_view>> closest;
  uint32_t uses = 0;
  for (const VariableRule& rule : caller.rights->variables) {
    const int distance = GlobDistance(rule.glob, path);
    if (distance < 0) continue;
    const std::pair<uint32_t, absl::string_view> rank(
        rule.distance + static_cast<uint32_t>(distance), rule.glob);
    if (closest && rank > *closest) continue;
    uses = rule.uses | (rank == closest ? uses : 0);
    closest = rank;
  }
  return (uses & kDenyVariable) == 0 &&
         (caller.rights->all_variables || (uses & use) != 0);
}

}  // namespace jaco::server
