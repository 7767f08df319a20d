// The peer transport without its sockets: the connections to and from all
// peers, and the checks on who may send. PeerTransport runs it over TLS, and
// the simulator over simulated streams.

#ifndef JACO_NET_PEER_PROTOCOL_PEER_NETWORK_H_
#define JACO_NET_PEER_PROTOCOL_PEER_NETWORK_H_

#include <cstdint>
#include <list>
#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/counted_log.h"
#include "jaco/base/logger.h"
#include "jaco/base/metrics.h"
#include "jaco/base/prng.h"
#include "jaco/env/network.h"
#include "jaco/env/reactor.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/peer_protocol/peer_incoming.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/peer_protocol/peer_outgoing.h"
#include "jaco/net/peer_protocol/peer_transport_options.h"

namespace jaco::net {

struct PeerTraffic {
  uint64_t sent_bytes = 0;  // Of all frames, including those that were lost.
  uint64_t received_bytes = 0;
  uint64_t disconnects = 0;  // Connections that were reset or refused.
  uint64_t dropped_frames = 0;
  DurationHistogram round_trips;
};

// PeerTransport documents the methods that it has too. Must be owned by a
// shared_ptr, closed before it is released, and used on the event loop thread.
class PeerNetwork final : public env::Network,
                          public std::enable_shared_from_this<PeerNetwork>,
                          private PeerIncoming::Owner {
 public:
  using Self = absl::AnyInvocable<PeerHello()>;

  // `logger` must live until Close.
  PeerNetwork(std::unique_ptr<env::Reactor> reactor,
              std::unique_ptr<PeerDialer> dialer, Logger* logger, Prng prng,
              Self self, PeerTransportOptions options);

  void Send(const env::PeerAddress& to, env::FramePtr frame) override;
  void Bind(env::FrameReceiver* receiver) override { receiver_ = receiver; }
  void Probe(const env::PeerAddress& at,
             absl::AnyInvocable<void(bool)> done) override;

  // Takes an incoming connection before its handshake.
  void OnAccepted(std::unique_ptr<PeerLink> link);
  void OnCredentials();
  // Closes all connections. No callback runs afterwards.
  void Close();

  const std::map<env::PeerId, PeerTraffic>& traffic() const { return traffic_; }
  uint64_t refused() const {
    return refusals_.count() + strangers_.count() + expected_;
  }

 private:
  absl::Status OnHello(PeerIncoming* connection,
                       const PeerHello& hello) override;
  absl::Status OnFrame(PeerIncoming* connection,
                       absl::string_view frame) override;
  void OnClosed(PeerIncoming* connection, absl::string_view reason,
                bool evidence) override;

  void MakeRoomForAStranger();
  void RetireConnectionsBefore(const PeerIncoming& newest);
  absl::Status CheckHello(PeerIncoming& connection, const PeerHello& hello);
  absl::Status CheckTime(PeerIncoming& connection, env::PeerId peer);
  bool IsMember(env::PeerId peer);
  absl::Status CheckAdmitted(env::PeerId peer);
  absl::Status CheckStart(PeerIncoming& connection);
  void Refused(CountedLog& log, absl::string_view kind,
               absl::string_view message);
  // Counts a refusal that an operator need not know about.
  void RefusedAsExpected(absl::string_view message);
  void SendToSelf(env::PeerId self, env::FramePtr frame);
  PeerOutgoing& OutgoingTo(const env::PeerAddress& to);
  void OnPeerDown(env::PeerId peer);

  const std::unique_ptr<env::Reactor> reactor_;
  const std::unique_ptr<PeerDialer> dialer_;
  Logger* const logger_;
  Prng prng_;
  Self self_;
  const PeerTransportOptions options_;
  bool closed_ = false;
  CountedLog refusals_;    // Of peers with a certificate of this cluster.
  CountedLog strangers_;   // Of unauthenticated connections.
  CountedLog late_;        // Members whose certificate is not valid now.
  uint64_t expected_ = 0;  // Refusals that are in neither log.
  env::FrameReceiver* receiver_ = nullptr;
  std::map<env::PeerId, PeerTraffic> traffic_;
  std::map<env::PeerId, std::shared_ptr<PeerOutgoing>> outgoing_;
  std::list<std::shared_ptr<PeerIncoming>> incoming_;  // The oldest is first.
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PROTOCOL_PEER_NETWORK_H_
