// The part of a server that ordinary services use.

#ifndef JACO_SERVER_NODE_HANDLE_H_
#define JACO_SERVER_NODE_HANDLE_H_

#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/types.h"
#include "jaco/server/api.h"
#include "jaco/server/leader_calls.h"
#include "jaco/server/options.h"
#include "jaco/server/post_error.h"

namespace jaco::raft {
class Raft;
}  // namespace jaco::raft

namespace jaco::server {

// Proposes commands, reads and watches the replicated state, and calls the
// leader. It cannot change the server's life cycle or the cluster's membership;
// code that does so takes the `Node` (node/node.h).
//
// Must be used on the event loop thread.
class NodeHandle {
 public:
  // Receives a serialized reply and its log index, or an error.
  using Done =
      absl::AnyInvocable<void(absl::StatusOr<std::string>, raft::LogIndex)>;

  virtual ~NodeHandle() = default;

  // Returns OK on a member. Otherwise returns cluster_uninitialized,
  // not_a_member, or the reason why the server is not running.
  virtual absl::Status CheckServing() const = 0;

  // Proposes `command` with the identity of `caller`. `done` runs after this
  // call has returned, with the state machine's reply or error, or with an
  // error of Replica::Propose.
  virtual void Propose(const Caller& caller, fsm::Command command,
                       Done done) = 0;

  // Runs `done` once the state contains every write that was acknowledged
  // before this call.
  virtual void Read(absl::AnyInvocable<void(absl::Status)> done) = 0;
  // Like Read, but fails after at most two election timeouts. For requests that
  // can fall back to stale state.
  virtual void ReadSoon(absl::AnyInvocable<void(absl::Status)> done) = 0;
  // Returns true if stale state may be used after a read failed with `read`.
  // Returns false for overload errors, because a client could otherwise force
  // the use of stale state by overloading the server.
  virtual bool MayDoWithout(const absl::Status& read) const = 0;
  // Returns the state to respond from after a read with this result.
  const fsm::ClusterState& StateAfter(const absl::Status& read) const {
    return read.ok() ? state() : KnownState();
  }

  // Runs `watcher` whenever the state advances. The watcher must not call back
  // into this object.
  virtual void WatchState(absl::AnyInvocable<void()> watcher) = 0;
  // See ClusterState::OnChange.
  virtual void WatchRows(std::string prefix,
                         fsm::ClusterState::ChangeWatcher watcher) = 0;

  // Sends a serialized LeaderCall to the leader, which may be this server. See
  // Replica::Ask for the errors.
  virtual void AskLeader(std::string call, Done done) = 0;
  // Returns the table of RPC handlers. Add to it before the server starts.
  virtual LeaderCalls& leader_calls() = 0;

  // Fails a request with `status` after the current call has returned.
  template <typename Response>
  void Refuse(absl::Status status, Reply<Response> reply) {
    PostError(*env().loop, std::move(status), std::move(reply));
  }

  // Returns the applied state.
  virtual const fsm::ClusterState& state() const = 0;
  // Returns state(), except after a restart: until the server learns what is
  // committed, the result also reflects the rest of its log (see StateOfLog).
  // The result is valid until the state advances.
  virtual const fsm::ClusterState& KnownState() const = 0;
  // Returns the Raft core, or null before the server is a member.
  virtual const raft::Raft* raft() const = 0;
  // Returns since when there has been no leader, or nullopt if there is one.
  virtual std::optional<Instant> LeaderlessSince() const = 0;
  // Returns the cluster's keyring, or null if the server has none yet.
  virtual const Keyring* keyring() const = 0;
  // Returns the address that clients dial.
  virtual std::string api_address() const = 0;
  virtual Lifecycle lifecycle() const = 0;
  virtual const NodeOptions& options() const = 0;
  virtual const env::Environment& env() const = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_HANDLE_H_
