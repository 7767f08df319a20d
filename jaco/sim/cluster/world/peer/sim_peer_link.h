// The simulated twin of net::PeerLink: a SimStream across the fabric, and a
// handshake of one round trip that validates SimPki's certificates.

#ifndef JACO_SIM_CLUSTER_WORLD_PEER_SIM_PEER_LINK_H_
#define JACO_SIM_CLUSTER_WORLD_PEER_SIM_PEER_LINK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/host_port.h"
#include "jaco/base/time.h"
#include "jaco/env/pki.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/peer/frame_ledger.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class PeerPort;

class SimPeerLink final : public net::PeerLink {
 public:
  // The link may be destroyed, but not used, after `port`.
  explicit SimPeerLink(PeerPort& port) : port_(port) {}

  // Opens a connection to `to` that sends `bytes` after its handshake. Checks
  // that the server reads no further, or that it times out if there are no
  // bytes.
  static void OpenInvalid(PeerPort& port, NodeNumber to, std::string bytes);

  void Connect(const HostPort& to, StepDone done) override;
  void AskFor(const std::string& name) override;
  void Handshake(Side side, StepDone done) override;
  void Read(absl::Span<char> space, Done done) override;
  void Write(absl::Span<const absl::string_view> pieces, Done done) override;
  void Close() override;

  std::string asked_for() override;
  bool heard() override { return heard_; }
  const env::NodeNames* peer() const override {
    return peer_ ? &*peer_ : nullptr;
  }
  std::string remote() override;
  absl::Status CheckPeer() override;
  absl::Status CheckTime() override;
  std::optional<Duration> RoundTrip() override;

  // These require that the link is connected.
  NodeNumber remote_node() const { return remote_node_; }
  uint64_t dialer_start() const;
  FrameLedger& ledger();

 private:
  struct Shared;

  static void WriteInvalid(const std::shared_ptr<SimPeerLink>& link,
                           size_t offset);
  void ExpectHandshakeTimeout(PeerPort& remote);
  absl::Status Establish();
  void SendHandshake(StepDone done);
  void ReceiveHandshake(StepDone done);
  absl::Status IdentifyPeer();
  const std::string& peer_certificates() const;

  PeerPort& port_;
  NodeNumber remote_node_ = kWorld;
  std::shared_ptr<Shared> shared_;  // With the other end.
  std::unique_ptr<SimStream> stream_;
  std::optional<env::NodeNames> peer_;
  char handshake_byte_ = 0;
  bool dialled_ = false;
  bool heard_ = false;
  bool closed_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_PEER_SIM_PEER_LINK_H_
