// Users of the key store, their auth tokens and their permissions.

#ifndef JACO_KV_ETCD_ACCOUNT_H_
#define JACO_KV_ETCD_ACCOUNT_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::server {

struct Account {
  // The row with the password hash, or null if the account does not exist.
  // Valid as long as the state that it points into.
  const fsm::User* user = nullptr;
  // Cluster operators may do everything.
  bool is_operator = false;
  std::vector<std::string> roles;  // sorted
};

// Looks up the account called `name`. An operator takes precedence over a key
// store user with the same name.
Account FindAccount(const fsm::ClusterState& state, const std::string& name);

bool HasRole(const Account& account, absl::string_view role);

// Returns a signed token that every member can verify without keeping session
// state. It is valid until `expiry`, or until the user's password changes.
std::string MakeAuthToken(const fsm::User& user, absl::Time expiry);
// Returns the user name in `token`, or an empty string if its signature is
// invalid. The token may have expired.
std::string UserOfAuthToken(const fsm::ClusterState& state,
                            absl::string_view token);
// Returns the infinite past for a malformed token.
absl::Time ExpiryOfAuthToken(absl::string_view token);

// MayUse returns true if the combined roles of `account` allow reading or
// writing all of `range`.
enum class KeyUse { kRead, kWrite };
bool MayUse(const fsm::ClusterState& state, const Account& account, KeyUse use,
            const kv::KeyRange& range);
// Returns the keys that they do not allow, in key order.
std::vector<kv::KeyRange> ForbiddenRanges(const fsm::ClusterState& state,
                                          const Account& account, KeyUse use);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ACCOUNT_H_
