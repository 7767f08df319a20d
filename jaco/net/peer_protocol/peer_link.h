// What the peer protocol needs from sockets, name lookup and TLS. Twins:
// net/peer and sim/cluster/world.

#ifndef JACO_NET_PEER_PROTOCOL_PEER_LINK_H_
#define JACO_NET_PEER_PROTOCOL_PEER_LINK_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/host_port.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/pki.h"

namespace jaco::net {

// Returns true if a stream's error shows that the peer's process has ended the
// connection, for example by exiting. Silence and corrupt data do not.
inline bool IsPeerGone(const absl::Status& error) {
  return absl::IsOutOfRange(error) || absl::IsUnavailable(error);
}

// A connection between two servers, which both present a certificate.
class PeerLink : public env::ByteStream {
 public:
  enum class Side { kDialled, kAccepted };
  // Runs later, and must keep the link alive. It may be dropped after Close.
  using StepDone = absl::AnyInvocable<void(const absl::Status&)>;

  // Connects to a numeric address. The errors are those of reads.
  virtual void Connect(const HostPort& to, StepDone done) = 0;
  // Sets the server name that the dialling side sends in its handshake.
  virtual void AskFor(const std::string& name) = 0;
  // Authenticates both sides. Fails with peer_untrusted or peer_unreachable.
  virtual void Handshake(Side side, StepDone done) = 0;

  // Returns the name that the other side passed to AskFor. It is empty before
  // the handshake and without TLS.
  virtual std::string asked_for() = 0;
  // Returns true if the other side has sent anything, and always without TLS.
  virtual bool heard() = 0;
  // Returns the names in the peer's certificate, or null before the handshake
  // and without TLS.
  virtual const env::NodeNames* peer() const = 0;
  // Returns the other side's host and port.
  virtual std::string remote() = 0;

  // Returns peer_untrusted if the active credentials do not trust the peer.
  virtual absl::Status CheckPeer() = 0;
  // Returns peer_untrusted if the peer's certificate is not valid at this time.
  virtual absl::Status CheckTime() = 0;
  // Returns the estimated round-trip time, if there is one.
  virtual std::optional<Duration> RoundTrip() = 0;
};

// Numeric addresses, in the order in which to try them.
using PeerEndpoints = std::deque<HostPort>;

class PeerDialer {
 public:
  using Resolved =
      absl::AnyInvocable<void(const absl::StatusOr<PeerEndpoints>&)>;

  virtual ~PeerDialer() = default;
  // Returns false while this server lacks the certificate that links need.
  virtual bool ready() const = 0;
  // Looks up a name or a numeric address. `done` may run at once.
  virtual void Resolve(const HostPort& name, Resolved done) = 0;
  // Returns an unconnected link that uses the active credentials.
  virtual std::unique_ptr<PeerLink> NewLink() = 0;
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PROTOCOL_PEER_LINK_H_
