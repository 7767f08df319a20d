#include "jaco/auth/role/role_state_audit.h"

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {
namespace {

// Keys are truncated to this length before they are escaped.
constexpr size_t kKeyBytesMax = 100;

using Details = std::map<std::string, std::string>;  // as in AuditEvent

std::string ShowKey(absl::string_view key) {
  return absl::StrCat(absl::CHexEscape(key.substr(0, kKeyBytesMax)),
                      key.size() > kKeyBytesMax ? "..." : "");
}

// Returns true if `end` is the first key after all keys that begin with `key`.
bool IsEndOfPrefix(absl::string_view key, absl::string_view end) {
  while (!key.empty() && key.back() == '\xff') key.remove_suffix(1);
  if (key.empty() || key.size() != end.size()) return false;
  const auto last = static_cast<unsigned char>(key.back());
  return key.substr(0, key.size() - 1) == end.substr(0, end.size() - 1) &&
         static_cast<unsigned char>(end.back()) == last + 1;
}

void AddKeys(const KeyPermission& permission, Details* details) {
  const std::string& end = permission.range_end();
  const std::string key = ShowKey(permission.key());
  if (end.empty()) {
    details->emplace("key", key);
  } else if (IsEndOfPrefix(permission.key(), end)) {
    details->emplace("prefix", key);
  } else {
    details->emplace("from_key", key);
    // A single zero byte means that there is no upper bound.
    if (end != absl::string_view("\0", 1)) details->emplace("to", ShowKey(end));
  }
}

absl::string_view NameOf(KeyPermission::Access access) {
  if (access == KeyPermission::READ) return "read";
  return access == KeyPermission::WRITE ? "write" : "readwrite";
}

Details DetailsOf(const KeyAccessChange& change) {
  const auto user = [](absl::string_view what, const std::string& name) {
    return Details{{"change", std::string(what)}, {"user", UserIdentity(name)}};
  };
  const auto role = [](absl::string_view what, const std::string& name) {
    return Details{{"change", std::string(what)},
                   {"role", absl::CHexEscape(name)}};
  };
  Details details;
  switch (change.change_case()) {
    case KeyAccessChange::kEnable:
      return {{"change", change.enable() ? "enabled" : "disabled"}};
    case KeyAccessChange::kAddUser:
      return user("added a user", change.add_user().name());
    case KeyAccessChange::kSetPassword:
      return user("new password", change.set_password().name());
    case KeyAccessChange::kRemoveUser:
      return user("removed a user", change.remove_user());
    case KeyAccessChange::kGrantRole:
      details = user("granted a role", change.grant_role().user());
      details.emplace("role", absl::CHexEscape(change.grant_role().role()));
      return details;
    case KeyAccessChange::kRevokeRole:
      details = user("revoked a role", change.revoke_role().user());
      details.emplace("role", absl::CHexEscape(change.revoke_role().role()));
      return details;
    case KeyAccessChange::kAddRole:
      return role("added a role", change.add_role());
    case KeyAccessChange::kRemoveRole:
      return role("removed a role", change.remove_role());
    case KeyAccessChange::kGrantPermission:
      details = role("granted a permission", change.grant_permission().role());
      details.emplace(
          "permission",
          std::string(NameOf(change.grant_permission().permission().access())));
      AddKeys(change.grant_permission().permission(), &details);
      return details;
    case KeyAccessChange::kRevokePermission:
      details = role("revoked a permission", change.revoke_permission().role());
      AddKeys(change.revoke_permission().permission(), &details);
      return details;
    case KeyAccessChange::kReplaceAll:
      return {{"change", "imported users and roles"},
              {"enabled", change.replace_all().enabled() ? "true" : "false"},
              {"roles", absl::StrCat(change.replace_all().roles_size())},
              {"users", absl::StrCat(change.replace_all().users_size())}};
    case KeyAccessChange::CHANGE_NOT_SET:
      break;
  }
  return details;
}

}  // namespace

AuditEvent AuditOf(const KeyAccessChange& change) {
  AuditEvent event;
  event.set_type(AUDIT_TYPE_KEY_ACCESS_CHANGE);
  for (const auto& [key, value] : DetailsOf(change)) {
    AuditDetail* const detail = event.add_details();
    detail->set_key(key);
    detail->set_value(value);
  }
  return event;
}

}  // namespace jaco::fsm
