// Access to the key store's users and roles in the replicated state.

#ifndef JACO_AUTH_ROLE_ACCOUNTS_H_
#define JACO_AUTH_ROLE_ACCOUNTS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/fsm/cluster_state.h"

namespace jaco::server {

// Must be used on the event loop thread.
class AccountStore {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~AccountStore() = default;

  // Returns this server's local state. The reference is valid until the state
  // changes.
  virtual const fsm::ClusterState& state() const = 0;
  // Calls `done` once state() includes every change that was acknowledged
  // before this call. Errors are jaco's, not etcd's.
  virtual void Read(Done done) = 0;
  // Applies `change` and records `identity`, which may be empty, in the audit
  // log. Errors are those of the server and of KeyAccessChange.
  virtual void Change(const std::string& identity, fsm::KeyAccessChange change,
                      Done done) = 0;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_ROLE_ACCOUNTS_H_
