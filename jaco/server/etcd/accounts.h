// The part of the replicated state that says who may use the keys.

#ifndef JACO_SERVER_ETCD_ACCOUNTS_H_
#define JACO_SERVER_ETCD_ACCOUNTS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/resources/role/role_state.pb.h"

namespace jaco::server {

// Loop thread.
class AccountStore {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~AccountStore() = default;

  // As this server knows it. Lives until the state moves on.
  virtual const fsm::ClusterState& state() const = 0;
  // `done` runs once that is as new as any change that was acknowledged before
  // this call. Errors are those of the server.
  virtual void Read(Done done) = 0;
  // Makes a change under an identity of the audit log; empty: for nobody in
  // particular. Errors are those of the server, and of KeyAccessChange.
  virtual void Change(const std::string& identity, fsm::KeyAccessChange change,
                      Done done) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_ACCOUNTS_H_
