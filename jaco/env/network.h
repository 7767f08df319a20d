#ifndef JACO_ENV_NETWORK_H_
#define JACO_ENV_NETWORK_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::env {

// Names a server for the transport; equals the value of its raft::NodeId.
using PeerId = uint64_t;

struct PeerAddress {
  PeerId id = 0;
  std::string host_port;  // "10.0.0.5:7001"
};

// A process that runs as a server. Whoever starts with the same data directory
// is the same peer, and another start.
struct PeerStart {
  PeerId id = 0;
  // Drawn at the start, and higher than those of earlier ones; 0: an older
  // build, which has none.
  uint64_t number = 0;
  std::string address;  // where it is, for people
};

// The bytes of one frame, shared by every place it is queued at.
using FramePtr = std::shared_ptr<const std::string>;

// A limit on one frame in both directions; longer ones are a protocol error.
inline constexpr size_t kFrameBytesMax = size_t{16} << 20;

// What arrives. Loop thread.
class FrameReceiver {
 public:
  virtual ~FrameReceiver() = default;

  // Whether frames of `from` are taken at all: asked when it has proved who it
  // is, and again as time goes by. A transport that is told no closes its
  // connection.
  virtual bool AcceptsFramesFrom(PeerId /*from*/) { return true; }

  // Whether this server counts `peer` among the members of its cluster. One
  // that does may have a certificate whose time is over, or has yet to come: it
  // has to be let in to get another one.
  virtual bool IsMember(PeerId /*peer*/) { return false; }

  // What people call `peer`: its name where that is known.
  virtual std::string NameOf(PeerId peer) { return std::to_string(peer); }

  // Whether `from` is the start of its server that counts: two may run at once,
  // with copies of one data directory. Asked when AcceptsFramesFrom is.
  // `conflict`, with words for whoever runs the other one: that one counts, for
  // as long as this one runs. Any other error: it is not known yet. Either way
  // its connection is closed, and the frame is not taken.
  virtual absl::Status CheckStart(const PeerStart& /*from*/) {
    return absl::OkStatus();
  }

  // The process that was `from` has closed its connection, or died.
  virtual void OnStartEnded(const PeerStart& /*from*/) {}

  // `peer` has answered this server with the `conflict` of its CheckStart.
  virtual void OnRefused(PeerId /*peer*/, absl::string_view /*why*/) {}

  // Where `peer` is looked for, a server answers whose certificate is of an
  // authority that this one does not trust.
  virtual void OnUntrustedPeer(PeerId /*peer*/) {}

  // A whole frame from `from`. The bytes are whatever the peer sent: hostile
  // until decoded. They live until the call returns.
  virtual void OnFrame(PeerId from, absl::string_view frame) = 0;

  // The connection from or to `peer` was reset or refused: evidence, not proof,
  // that its process is gone.
  virtual void OnPeerDown(PeerId peer) = 0;
};

// Unreliable datagrams between servers: a frame arrives whole, or never, or
// twice, or after a later one. Twins: net's PeerTransport, SimNetwork.
class Network {
 public:
  virtual ~Network() = default;

  // Queues `frame` for `to` and returns. Drops it when the peer cannot be
  // reached or its queue is full: the sender's protocol repeats what matters.
  // Loop thread.
  virtual void Send(const PeerAddress& to, FramePtr frame) = 0;

  // Hands every later frame to `receiver`, which outlives the network or is
  // replaced by nullptr first. Frames that arrive while there is none are
  // dropped. Loop thread.
  virtual void Bind(FrameReceiver* receiver) = 0;

  // Tells `done` whether the server `at.id`, and no other, answers at
  // `at.host_port`; the connections to it stay as they are. `done` runs once,
  // at once or later, and never when the network is gone by then. A network
  // whose addresses mean nothing says yes. Loop thread.
  virtual void Probe(const PeerAddress& /*at*/,
                     absl::AnyInvocable<void(bool)> done) {
    done(true);
  }
};

}  // namespace jaco::env

#endif  // JACO_ENV_NETWORK_H_
