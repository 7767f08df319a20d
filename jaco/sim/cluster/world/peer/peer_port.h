// Runs the production peer protocol of one incarnation on simulated streams.

#ifndef JACO_SIM_CLUSTER_WORLD_PEER_PEER_PORT_H_
#define JACO_SIM_CLUSTER_WORLD_PEER_PEER_PORT_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server.h"
#include "jaco/base/prng.h"
#include "jaco/env/network.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/peer_protocol/peer_transport_options.h"
#include "jaco/server/crypto/secrets.h"
#include "jaco/sim/cluster/world/env/sim_pki.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/peer/frame_ledger.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_network.h"

namespace jaco::net {
class PeerNetwork;
}  // namespace jaco::net

namespace jaco::sim {

class SimPeerLink;

// Stands on both sides of net::PeerNetwork and checks it against FrameLedger.
class PeerPort final : public env::Network,
                       public Fabric::StreamPort,
                       private env::FrameReceiver {
 public:
  // The arguments must outlive the port.
  PeerPort(const NodeContext& context, SimComputer& computer);
  ~PeerPort() override;

  // Sets the server whose identity and certificate the port presents. Call
  // Fabric::Silence before destroying the server.
  void SetServer(server::Server* server);

  void Send(const env::PeerAddress& to, env::FramePtr frame) override;
  void Bind(env::FrameReceiver* receiver) override;
  void Probe(const env::PeerAddress& at,
             absl::AnyInvocable<void(bool)> done) override;

 private:
  friend class SimPeerLink;
  class Dialer;
  // Drops the frames that arrive while the server has bound no receiver.
  struct Unbound final : env::FrameReceiver {
    void OnFrame(env::PeerId /*from*/, absl::string_view /*frame*/) override {}
    void OnPeerDown(env::PeerId /*peer*/) override {}
  };
  struct Destination {
    std::string address;
    NodeNumber node = kWorld;
    FrameBacklog backlog;
    uint64_t dropped = 0;  // Frames that the model has dropped too.
  };

  void Carry(NodeNumber to, Fabric::Parcel parcel) override;
  void ResetStreams(NodeNumber peer) override { host_.ResetStreamsWith(peer); }

  bool AcceptsFramesFrom(env::PeerId from) override;
  bool IsMember(env::PeerId peer) override { return receiver_->IsMember(peer); }
  std::string NameOf(env::PeerId peer) override {
    return receiver_->NameOf(peer);
  }
  absl::Status CheckStart(const env::PeerStart& from) override;
  void OnStartEnded(const env::PeerStart& from) override {
    receiver_->OnStartEnded(from);
  }
  void OnRefused(env::PeerId peer, absl::string_view why) override {
    receiver_->OnRefused(peer, why);
  }
  void OnUntrustedPeer(env::PeerId peer) override {
    receiver_->OnUntrustedPeer(peer);
  }
  void OnFrame(env::PeerId from, absl::string_view frame) override;
  void OnPeerDown(env::PeerId peer) override;

  // Without certificates, a server's ID is its node number.
  bool has_certificates() const { return context_.join_peer != nullptr; }
  net::PeerHello Hello() const;
  // Does something to the transport that simulated servers never do.
  void InjectFault(NodeNumber to);
  void OpenInvalidConnection(NodeNumber to);
  void Enqueue(const env::PeerAddress& to, NodeNumber node,
               Fabric::Parcel parcel);
  uint64_t DroppedFrames(env::PeerId peer) const;
  // Returns the model of a queue, without what a broken connection has dropped.
  Destination& DestinationOf(env::PeerId peer);
  void DropBacklog(Destination& destination);
  void Check(NodeNumber peer, const absl::Status& status);

  const NodeContext& context_;
  SimComputer::Hardware& hardware_;
  const NodeNumber node_;
  const uint64_t start_;
  Prng prng_;
  const net::PeerTransportOptions options_;
  const bool misbehaves_;
  SimPki pki_;
  server::Credentials credentials_;
  StreamHost host_;
  const std::shared_ptr<net::PeerNetwork> network_;
  server::Server* server_ = nullptr;
  Unbound unbound_;
  env::FrameReceiver* receiver_ = &unbound_;
  std::map<env::PeerId, Destination> destinations_;
  std::array<std::optional<env::PeerAddress>, kNodesMax + 1> addresses_;
  SimPeerLink* reading_ = nullptr;  // Set while its read callback runs.
  bool admitted_ = false;  // CheckStart has passed since the last frame.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_PEER_PEER_PORT_H_
