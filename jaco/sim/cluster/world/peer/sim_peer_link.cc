#include "jaco/sim/cluster/world/peer/sim_peer_link.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/peer_protocol/peer_network.h"
#include "jaco/sim/cluster/world/peer/peer_port.h"

namespace jaco::sim {

struct SimPeerLink::Shared {
  Shared(Fabric& links, NodeNumber dialer, NodeNumber acceptor)
      : fabric(links), from(dialer), to(acceptor) {}
  ~Shared() {
    for (const auto& parcel : ledger.in_flight()) {
      fabric.ShowDrop(from, to, parcel);
    }
  }

  Fabric& fabric;
  const NodeNumber from, to;
  uint64_t dialer_start = 0;
  std::string server_name;
  std::string dialer_certificates, acceptor_certificates;
  FrameLedger ledger;
  std::string invalid_bytes;  // See OpenInvalid.
  bool acceptor_closed = false;
};

// ---- Connecting.

void SimPeerLink::Connect(const HostPort& to, StepDone done) {
  if (closed_) return;
  const NodeContext& context = port_.context_;
  remote_node_ = context.node_at(JoinHostPort(to.host, to.port));
  const bool reachable = context.fabric.IsOpen(port_.node_, remote_node_) &&
                         context.fabric.IsOpen(remote_node_, port_.node_);
  const Duration delay =
      reachable ? *RoundTrip() : StreamOptions().retransmit_after;
  port_.hardware_.loop.After(
      delay, [this, to, reachable, done = std::move(done)]() mutable {
        if (closed_) return;
        reachable ? done(Establish()) : Connect(to, std::move(done));
      });
}

absl::Status SimPeerLink::Establish() {
  // Far more than reconnects and probes leave open, even in a long pause.
  constexpr size_t kStreamsMax = 2000;
  if (remote_node_ == kWorld) return absl::AbortedError("no route to host");
  Fabric& fabric = port_.context_.fabric;
  auto* const remote = static_cast<PeerPort*>(fabric.stream_port(remote_node_));
  if (remote == nullptr) return absl::UnavailableError("connection refused");
  if (port_.host_.streams() > kStreamsMax) {
    port_.Check(remote_node_, absl::InternalError("connections have leaked"));
  }
  // Peers send far more than clients, so a lower rate of splits suffices.
  StreamOptions options = StreamOptions::Draw(port_.prng_);
  options.split_percent /= 4;
  options.buffer_bytes = std::max<size_t>(options.buffer_bytes * 8, 8 << 10);
  options.transmit = std::bind_front(&Fabric::TransmitPacket, &fabric);
  auto ends = SimStream::Connect(port_.host_, remote->host_, std::move(options),
                                 Prng(port_.prng_.Next()));
  dialled_ = true;
  stream_ = std::move(ends.first);
  shared_ = std::make_shared<Shared>(fabric, port_.node_, remote_node_);
  shared_->dialer_start = port_.start_;

  auto accepted = std::make_unique<SimPeerLink>(*remote);
  accepted->remote_node_ = port_.node_;
  accepted->shared_ = shared_;
  accepted->stream_ = std::move(ends.second);
  remote->hardware_.loop.Post([remote, link = std::move(accepted)]() mutable {
    remote->network_->OnAccepted(std::move(link));
  });
  return absl::OkStatus();
}

void SimPeerLink::Close() {
  closed_ = true;
  if (shared_ != nullptr && !dialled_) shared_->acceptor_closed = true;
  if (stream_ != nullptr) stream_->Close();
}

std::string SimPeerLink::remote() { return MemberOf(remote_node_).address; }

std::optional<Duration> SimPeerLink::RoundTrip() {
  return port_.context_.options.link.delay_base * 2;
}

// ---- Invalid connections.

void SimPeerLink::OpenInvalid(PeerPort& port, NodeNumber to,
                              std::string bytes) {
  const auto link = std::make_shared<SimPeerLink>(port);
  link->remote_node_ = to;
  if (!link->Establish().ok()) return;
  if (bytes.empty()) {
    link->ExpectHandshakeTimeout(
        *static_cast<PeerPort*>(port.context_.fabric.stream_port(to)));
  }
  link->shared_->invalid_bytes = std::move(bytes);
  link->AskFor(
      net::EncodeStart({.start = port.start_, .port = port.Hello().port}));
  link->Handshake(Side::kDialled, [link](const absl::Status& status) {
    if (status.ok()) WriteInvalid(link, 0);
  });
}

void SimPeerLink::WriteInvalid(const std::shared_ptr<SimPeerLink>& link,
                               size_t offset) {
  const absl::string_view rest =
      absl::string_view(link->shared_->invalid_bytes).substr(offset);
  if (rest.empty()) {
    // The read keeps the link open until the server closes it.
    return link->stream_->Read(
        {&link->handshake_byte_, 1},
        [link](const absl::StatusOr<size_t>& /*size*/) {});
  }
  link->stream_->Write({rest},
                       [link, offset](const absl::StatusOr<size_t>& size) {
                         if (size.ok()) WriteInvalid(link, offset + *size);
                       });
}

// Posts first, so that this timer starts after the server's, even in a pause.
void SimPeerLink::ExpectHandshakeTimeout(PeerPort& remote) {
  remote.hardware_.loop.Post([&remote, shared = shared_] {
    remote.hardware_.loop.After(
        remote.options_.handshake_timeout * 2, [&remote, shared] {
          if (shared->acceptor_closed) return;
          remote.Check(
              shared->from,
              absl::InternalError("a connection without a hello stays open"));
        });
  });
}

// ---- The handshake.

void SimPeerLink::AskFor(const std::string& name) {
  shared_->server_name = name;
}

std::string SimPeerLink::asked_for() { return shared_->server_name; }

uint64_t SimPeerLink::dialer_start() const { return shared_->dialer_start; }

void SimPeerLink::Handshake(Side side, StepDone done) {
  if (side == Side::kDialled) {
    shared_->dialer_certificates = port_.credentials_.certificates;
    SendHandshake(std::move(done));
  } else {
    shared_->acceptor_certificates = port_.credentials_.certificates;
    ReceiveHandshake(std::move(done));
  }
}

void SimPeerLink::SendHandshake(StepDone done) {
  stream_->Write({"H"}, [this, done = std::move(done)](
                            const absl::StatusOr<size_t>& size) mutable {
    if (!size.ok()) {
      return done(
          MakeError(ErrorCode::kPeerUnreachable, size.status().message()));
    }
    dialled_ ? ReceiveHandshake(std::move(done)) : done(IdentifyPeer());
  });
}

void SimPeerLink::ReceiveHandshake(StepDone done) {
  stream_->Read(
      {&handshake_byte_, 1}, [this, done = std::move(done)](
                                 const absl::StatusOr<size_t>& size) mutable {
        if (!size.ok()) {
          return done(
              MakeError(ErrorCode::kPeerUnreachable, size.status().message()));
        }
        heard_ = true;
        dialled_ ? done(IdentifyPeer()) : SendHandshake(std::move(done));
      });
}

const std::string& SimPeerLink::peer_certificates() const {
  return dialled_ ? shared_->acceptor_certificates
                  : shared_->dialer_certificates;
}

absl::Status SimPeerLink::IdentifyPeer() {
  if (!port_.has_certificates()) {
    peer_.emplace();
    peer_->node_id = remote_node_;
    peer_->node_name = MemberOf(remote_node_).name;
    return absl::OkStatus();
  }
  const auto info =
      port_.pki_.VerifyWhenever(peer_certificates(), port_.credentials_.bundle);
  if (info.ok()) peer_ = info->names;
  return info.status();
}

absl::Status SimPeerLink::CheckPeer() {
  if (!port_.has_certificates()) return absl::OkStatus();
  return port_.pki_
      .VerifyWhenever(peer_certificates(), port_.credentials_.bundle)
      .status();
}

absl::Status SimPeerLink::CheckTime() {
  if (!port_.has_certificates()) return absl::OkStatus();
  return port_.pki_
      .VerifyNode(peer_certificates(), port_.credentials_.bundle,
                  port_.hardware_.clock.WallNow())
      .status();
}

// ---- Frames, which go from the dialling side to the accepting side.

FrameLedger& SimPeerLink::ledger() { return shared_->ledger; }

void SimPeerLink::Read(absl::Span<char> space, Done done) {
  if (dialled_) return stream_->Read(space, std::move(done));
  port_.Check(remote_node_, ledger().OnRead());
  if (ledger().received() > 0 &&
      ledger().received() == shared_->invalid_bytes.size()) {
    port_.Check(
        remote_node_,
        absl::InternalError("an invalid hello or frame length was accepted"));
  }
  stream_->Read(space, [this, done = std::move(done)](
                           const absl::StatusOr<size_t>& size) mutable {
    ledger().OnReceived(size.value_or(0));
    port_.reading_ = this;
    done(size);
    port_.reading_ = nullptr;
  });
}

void SimPeerLink::Write(absl::Span<const absl::string_view> pieces, Done done) {
  if (!dialled_) return stream_->Write(pieces, std::move(done));
  port_.Check(
      remote_node_,
      ledger().OnWrite(pieces, port_.DestinationOf(peer_->node_id).backlog));
  stream_->Write(pieces, [this, done = std::move(done)](
                             const absl::StatusOr<size_t>& size) mutable {
    ledger().OnWritten(size.value_or(0));
    done(size);
  });
}

}  // namespace jaco::sim
