#include "jaco/kv/etcd/account.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/store.h"
#include "jaco/server/crypto/password.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

using fsm::KeyPermission;
using fsm::RoleState;
using fsm::UserState;

// Signs a token with the user's server key, which only cluster members know.
// Changing the password changes that key.
std::string Signature(const fsm::User& user, absl::string_view end) {
  const std::string key = Mac(user.server_key(), "tokens of the key store");
  return absl::BytesToHexString(Mac(key, Transcript({user.name(), end})));
}

bool Allows(const KeyPermission& permission, KeyUse use) {
  return permission.access() == KeyPermission::READ_AND_WRITE ||
         permission.access() == (use == KeyUse::kRead ? KeyPermission::READ
                                                      : KeyPermission::WRITE);
}

kv::KeyRangeSet AllowedKeys(const fsm::ClusterState& state,
                            const Account& account, KeyUse use) {
  const auto& roles = state.Get<RoleState>().roles();
  kv::KeyRangeSet allowed;
  for (const std::string& name : account.roles) {
    const auto role = roles.find(name);
    if (role == roles.end()) continue;
    for (const KeyPermission& permission : role->second.permissions()) {
      if (!Allows(permission, use)) continue;
      allowed.Add(kv::RangeOf(permission.key(), permission.range_end()));
    }
  }
  return allowed;
}

}  // namespace

Account FindAccount(const fsm::ClusterState& state, const std::string& name) {
  const auto& operators = state.Get<UserState>().users();
  if (const auto found = operators.find(name); found != operators.end()) {
    return {.user = &found->second,
            .is_operator = true,
            .roles = {std::string(RoleState::kRootRole)}};
  }
  const auto& users = state.Get<RoleState>().users();
  const auto found = users.find(name);
  if (found == users.end()) return {};
  const auto& roles = found->second.roles();
  return {.user = &found->second.user(), .roles = {roles.begin(), roles.end()}};
}

bool HasRole(const Account& account, absl::string_view role) {
  return std::find(account.roles.begin(), account.roles.end(), role) !=
         account.roles.end();
}

// A token consists of the expiry time, the signature and the user name. The
// name is base64-encoded because it may contain any character.
std::string MakeAuthToken(const fsm::User& user, absl::Time expiry) {
  const std::string end = absl::StrCat(absl::ToUnixSeconds(expiry));
  return absl::StrCat(end, ".", Signature(user, end), ".",
                      absl::WebSafeBase64Escape(user.name()));
}

absl::Time ExpiryOfAuthToken(absl::string_view token) {
  int64_t end = 0;
  return absl::SimpleAtoi(token.substr(0, token.find('.')), &end)
             ? absl::FromUnixSeconds(end)
             : absl::InfinitePast();
}

std::string UserOfAuthToken(const fsm::ClusterState& state,
                            absl::string_view token) {
  const std::vector<std::string> parts = absl::StrSplit(token, '.');
  std::string name;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[2], &name))
    return "";
  const fsm::User* user = FindAccount(state, name).user;
  const bool is_good =
      user != nullptr &&
      EqualInConstantTime(Signature(*user, parts[0]), parts[1]);
  return is_good ? name : "";
}

bool MayUse(const fsm::ClusterState& state, const Account& account, KeyUse use,
            const kv::KeyRange& range) {
  if (HasRole(account, RoleState::kRootRole) || kv::IsEmpty(range)) return true;
  return AllowedKeys(state, account, use).Add(range).empty();
}

std::vector<kv::KeyRange> ForbiddenRanges(const fsm::ClusterState& state,
                                          const Account& account, KeyUse use) {
  if (HasRole(account, RoleState::kRootRole)) return {};
  return AllowedKeys(state, account, use).Add({.begin = ""});
}

}  // namespace jaco::server
