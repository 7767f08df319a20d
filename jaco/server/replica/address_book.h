// Tracks the addresses of the other members. They come from the Raft
// configuration. A newer address that a member reports for itself is used only
// after the member was reached there, so that a wrong report cannot replace a
// working address.

#ifndef JACO_SERVER_REPLICA_ADDRESS_BOOK_H_
#define JACO_SERVER_REPLICA_ADDRESS_BOOK_H_

#include <memory>
#include <string>

#include "absl/container/node_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/network.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Must be used on the event loop thread.
class AddressBook {
 public:
  using Reached = absl::AnyInvocable<void()>;

  // Limits of the exponential backoff between probes of an unreachable address.
  static constexpr Duration kPauseMin = Milliseconds(500);
  static constexpr Duration kPauseMax = Seconds(4);
  // A successful probe is valid for this long.
  static constexpr Duration kReachedFor = Seconds(30);

  // `clock` and `network` must outlive this object.
  AddressBook(env::Clock* clock, env::Network* network)
      : clock_(clock), network_(network) {}

  // Adopts the changes in the active configuration. Removed members are kept,
  // because they still have to be told of their removal.
  void Follow(const raft::Configuration& configuration);

  // Returns the address of `node`, or null if none is known.
  const env::PeerAddress* Find(raft::NodeId node) const;

  // Records a report that `node` is at `address`. If that differs from the
  // configuration and is confirmed, calls `reached` (which may be null),
  // immediately or later.
  void Hear(raft::NodeId node, const std::string& address,
            Reached reached = nullptr);

  // Returns true if `node` was recently reached at `address`.
  bool WasReached(raft::NodeId node, const std::string& address) const;
  // Like WasReached, but starts a probe if the result is false, so that a later
  // call may return true.
  bool HasReached(raft::NodeId node, const std::string& address);

  // Records that another server reached `node` at `address`.
  void NoteReached(raft::NodeId node, const std::string& address);

 private:
  struct Place {
    std::string configured;
    env::PeerAddress address;  // the address in use
    // The address that was probed last.
    std::string tried;
    bool trying = false;
    Duration pause;
    Instant next;
    // Where and when the node was last reached.
    std::string reached;
    Instant reached_at;
  };

  void Try(raft::NodeId node, const std::string& address, Reached reached);
  void OnTried(raft::NodeId node, const std::string& address, bool there);

  env::Clock* const clock_;
  env::Network* const network_;
  absl::node_hash_map<raft::NodeId, Place> places_;
  // Guards network callbacks, which may run after this object is destroyed.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_ADDRESS_BOOK_H_
