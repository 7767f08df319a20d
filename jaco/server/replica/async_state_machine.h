// The interface for a second state machine, the key store, that applies the
// same Raft log asynchronously. It reads its entries from the log, so the log
// cannot be compacted until they are durable in that machine.

#ifndef JACO_SERVER_REPLICA_ASYNC_STATE_MACHINE_H_
#define JACO_SERVER_REPLICA_ASYNC_STATE_MACHINE_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/types.h"
#include "jaco/server/replica/forwarder.h"
#include "jaco/storage/snapshot_store.h"

namespace jaco::server {

// The replica does not notify this machine of applied entries; the owner of
// both does (Node::WatchState). Must be used on the event loop thread.
class AsyncStateMachine {
 public:
  virtual ~AsyncStateMachine() = default;

  // Checks whether this server, as the leader, may append `command` to its log.
  // Errors have an ErrorCode. Returns OK for commands of other state machines.
  virtual absl::Status Admit(absl::string_view command) = 0;

  // Calls `done` later with the result of the command at `index`, which this
  // server proposed and the cluster's state machine has passed on.
  virtual void Await(raft::LogIndex index, ProposeDone done) = 0;

  // Asks to compact the log up to `wanted`. Returns the index up to which that
  // is allowed now; Replica::OnReleased signals when more is allowed.
  virtual raft::LogIndex Release(raft::LogIndex wanted) = 0;

  // Returns true if this machine can continue from a log that starts after
  // `snapshot`. If it returns false, the machine starts catching up and is
  // asked again later. An error means that it cannot catch up for now, and the
  // leader should not retain its log for it.
  virtual absl::StatusOr<bool> CanFollow(const storage::Snapshot& snapshot) = 0;

  // Handles a member's request to this server, which is the leader. May call
  // `done` before returning.
  virtual void Serve(const std::string& call, ProposeDone done) = 0;

  // Called when the server leaves its cluster, before its data directory
  // changes. Moves this machine's data to its `former` directory, or deletes
  // the data if `keep` is false. Calls `closed`, possibly before returning,
  // once no file is in use.
  virtual void Leave(bool keep, absl::AnyInvocable<void()> closed) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_ASYNC_STATE_MACHINE_H_
