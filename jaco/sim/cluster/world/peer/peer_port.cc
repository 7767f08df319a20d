#include "jaco/sim/cluster/world/peer/peer_port.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/peer_protocol/peer_network.h"
#include "jaco/sim/cluster/world/env/sim_reactor.h"
#include "jaco/sim/cluster/world/peer/sim_peer_link.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// Simulated servers send small frames. Filler frames have the sizes at which
// the transport's buffers change their behavior, and the receiving port drops
// them.
constexpr absl::string_view kFillerMark = "filler: ";

env::FramePtr DrawFillerFrame(Prng& prng) {
  constexpr size_t kSizes[] = {256,      16 << 10, 16 << 10,
                               32 << 10, 64 << 10, 128 << 10};
  const size_t about = prng.Chance(1, 50)
                           ? size_t{1} << 20
                           : kSizes[prng.Below(std::size(kSizes))];
  const size_t size =
      prng.Chance(1, 10) ? 0 : prng.Between(about - 5, about + 1);
  std::string frame(kFillerMark);
  while (frame.size() < size) frame += absl::StrCat(prng.Next(), frame);
  frame.resize(size);
  return std::make_shared<const std::string>(std::move(frame));
}

net::PeerTransportOptions DrawPeerOptions(const SwarmOptions& world,
                                          Prng& prng) {
  net::PeerTransportOptions options;
  // Simulated elections are faster than real ones, so reconnects must be too.
  options.backoff_max = std::clamp(world.election_timeout, options.backoff_min,
                                   options.backoff_max);
  // The checks of a fault-free cluster allow no time for lost frames.
  if (!world.wishes && !IsSlow(world) && prng.Chance(1, 2)) {
    options.queue_frames_max = size_t{32} << prng.Below(3);
    options.queue_bytes_max = size_t{2} << 20;
  }
  return options;
}

}  // namespace

class PeerPort::Dialer final : public net::PeerDialer {
 public:
  explicit Dialer(PeerPort& port) : port_(port) {}

  bool ready() const override {
    return !port_.has_certificates() || !port_.credentials_.key.empty();
  }

  // Sometimes a name first leads to another server, as that of a service does.
  void Resolve(const HostPort& name, Resolved done) override {
    net::PeerEndpoints endpoints = {name};
    if (port_.prng_.Chance(1, 8)) {
      endpoints.push_front(*ParseHostPort(MemberOf(port_.node_).address));
    }
    done(endpoints);
  }

  std::unique_ptr<net::PeerLink> NewLink() override {
    return std::make_unique<SimPeerLink>(port_);
  }

 private:
  PeerPort& port_;
};

PeerPort::PeerPort(const NodeContext& context, SimComputer& computer)
    : context_(context),
      hardware_(computer.hardware()),
      node_(computer.number()),
      start_(computer.starts()),
      prng_(MakeStream(context.seed, Stream::kBytes, node_, start_)),
      options_(DrawPeerOptions(context.options, prng_)),
      misbehaves_(prng_.Chance(1, 3) && !IsSlow(context.options)),
      pki_(&hardware_.entropy),
      host_(context.queue, node_),
      network_(std::make_shared<net::PeerNetwork>(
          std::make_unique<SimReactor>(hardware_.loop, hardware_.clock),
          std::make_unique<Dialer>(*this), &hardware_.logger,
          Prng(prng_.Next()), [this] { return Hello(); }, options_)) {
  network_->Bind(this);
  context_.fabric.Attach(node_, this);
}

PeerPort::~PeerPort() {
  context_.fabric.Silence(node_);
  network_->Close();
  for (auto& [id, destination] : destinations_) DropBacklog(destination);
}

void PeerPort::SetServer(server::Server* server) {
  server_ = server;
  if (!has_certificates()) return;
  server->Get<server::Certificates>().Watch(
      [this](const server::Credentials& credentials) {
        credentials_ = credentials;
        network_->OnCredentials();
      });
}

net::PeerHello PeerPort::Hello() const {
  constexpr uint16_t kPort = 7001;
  if (server_->raft() == nullptr) return {};
  const auto& cluster = server_->state().cluster();
  return {.sender = server_->raft()->id().value(),
          .cluster = cluster ? Murmur3(cluster->id()).low : 0,
          .start = start_,
          .port = kPort};
}

void PeerPort::Bind(env::FrameReceiver* receiver) {
  receiver_ = receiver == nullptr ? &unbound_ : receiver;
}

void PeerPort::Probe(const env::PeerAddress& at,
                     absl::AnyInvocable<void(bool)> done) {
  network_->Probe(at, std::move(done));
}

// ---- Sending.

void PeerPort::Send(const env::PeerAddress& to, env::FramePtr frame) {
  if (!context_.fabric.IsUp(node_)) return;
  if (to.id == Hello().sender) return network_->Send(to, std::move(frame));
  // An open connection outlives the address at which it was dialled.
  NodeNumber node = kNodesMax;
  while (node != kWorld && context_.id_of(node).value() != to.id) --node;
  if (node == kWorld || node == node_)
    return Enqueue(to, node, {std::move(frame)});
  addresses_[node] = to;
  context_.fabric.SendOverStream(node_, node, std::move(frame));
}

void PeerPort::Carry(NodeNumber to, Fabric::Parcel parcel) {
  if (!addresses_[to].has_value()) {
    return context_.fabric.ShowDrop(node_, to, parcel);
  }
  if (misbehaves_ && !context_.fabric.calm() && prng_.Chance(1, 200)) {
    InjectFault(to);
  }
  Enqueue(*addresses_[to], to, std::move(parcel));
}

void PeerPort::InjectFault(NodeNumber to) {
  if (prng_.Chance(1, 3) && !has_certificates()) {
    return OpenInvalidConnection(to);
  }
  for (uint64_t left = prng_.Below(4); left > 0; --left) {
    Enqueue(*addresses_[to], to, {DrawFillerFrame(prng_)});
  }
  // A reload of the credentials replaces all outgoing connections.
  if (prng_.Chance(1, 2)) {
    hardware_.loop.Post([this] { network_->OnCredentials(); });
  }
}

void PeerPort::OpenInvalidConnection(NodeNumber to) {
  enum Defect {
    kPreamble,
    kNoId,
    kOtherId,
    kOwnId,
    kOtherCluster,
    kHugeFrame,
    kSilence
  };
  const auto defect = static_cast<Defect>(prng_.Below(kSilence + 1));
  if (defect == kOwnId) to = node_;
  const auto* const remote =
      static_cast<PeerPort*>(context_.fabric.stream_port(to));
  if (remote == nullptr || remote->Hello().cluster == 0) return;
  net::PeerHello hello = Hello();
  if (defect == kNoId) hello.sender = 0;
  if (defect == kOtherId) ++hello.sender;
  if (defect == kOtherCluster) hello.cluster = 1;
  std::string bytes = net::EncodeHello(hello);
  if (defect == kPreamble)
    ++bytes[prng_.Below(9)];  // The magic or the version.
  if (defect == kHugeFrame) {
    net::AppendFrameHeader(env::kFrameBytesMax + 1, &bytes);
  }
  if (defect == kSilence) bytes.clear();
  const bool flood = defect == kSilence && prng_.Chance(1, 8);
  for (size_t i = 0; i <= (flood ? options_.strangers_max : 0); ++i) {
    SimPeerLink::OpenInvalid(*this, to, bytes);
  }
}

void PeerPort::Enqueue(const env::PeerAddress& to, NodeNumber node,
                       Fabric::Parcel parcel) {
  Destination& destination = DestinationOf(to.id);
  if (destination.address != to.host_port) {
    DropBacklog(destination);
    destination.address = to.host_port;
  }
  destination.node = node;
  FrameBacklog& backlog = destination.backlog;
  network_->Send(to, parcel.frame);
  const uint64_t dropped = DroppedFrames(to.id) - destination.dropped;
  Check(node, backlog.CheckSend(parcel.frame->size(), dropped, options_));
  destination.dropped += dropped;
  dropped == 0 ? backlog.Push(std::move(parcel))
               : context_.fabric.ShowDrop(node_, node, parcel);
}

uint64_t PeerPort::DroppedFrames(env::PeerId peer) const {
  const auto traffic = network_->traffic().find(peer);
  return traffic == network_->traffic().end() ? 0
                                              : traffic->second.dropped_frames;
}

PeerPort::Destination& PeerPort::DestinationOf(env::PeerId peer) {
  Destination& destination = destinations_[peer];
  const uint64_t dropped = DroppedFrames(peer) - destination.dropped;
  if (dropped == 0) return destination;
  if (dropped != destination.backlog.frames.size()) {
    Check(destination.node,
          absl::InternalError(absl::StrCat(
              "a broken connection dropped ", dropped, " of ",
              destination.backlog.frames.size(), " queued frames")));
  }
  destination.dropped += dropped;
  DropBacklog(destination);
  return destination;
}

void PeerPort::DropBacklog(Destination& destination) {
  while (!destination.backlog.frames.empty()) {
    context_.fabric.ShowDrop(node_, destination.node,
                             destination.backlog.Pop());
  }
}

// ---- Receiving.

// Without certificates, removed servers come back under their old IDs.
bool PeerPort::AcceptsFramesFrom(env::PeerId from) {
  return !has_certificates() || receiver_->AcceptsFramesFrom(from);
}

absl::Status PeerPort::CheckStart(const env::PeerStart& from) {
  if (from.number != reading_->dialer_start()) {
    Check(reading_->remote_node(),
          absl::DataLossError(
              "the peer's start number has changed in the handshake"));
  }
  absl::Status status = receiver_->CheckStart(from);
  admitted_ = status.ok();
  return status;
}

void PeerPort::OnFrame(env::PeerId from, absl::string_view frame) {
  if (reading_ == nullptr) return receiver_->OnFrame(from, frame);  // Loopback.
  Fabric::Parcel parcel;
  absl::Status status = reading_->ledger().OnDelivered(frame, &parcel);
  if (!std::exchange(admitted_, false) || from != reading_->peer()->node_id ||
      !AcceptsFramesFrom(from)) {
    status.Update(absl::PermissionDeniedError(
        "a frame was delivered although its sender is not admitted"));
  }
  Check(reading_->remote_node(), status);
  if (!status.ok() || frame.empty() || absl::StartsWith(frame, kFillerMark)) {
    return;
  }
  Trace& trace = context_.trace;
  if (trace.watched()) {
    trace.Show({EventKind::kFrame, node_, reading_->remote_node(),
                static_cast<uint32_t>(frame.size())},
               trace.TextOf(frame), parcel.number);
  }
  receiver_->OnFrame(from, frame);
}

void PeerPort::OnPeerDown(env::PeerId peer) {
  const NodeNumber node =
      reading_ != nullptr ? reading_->remote_node() : DestinationOf(peer).node;
  context_.trace.Note({EventKind::kPeerDown, node_, node});
  receiver_->OnPeerDown(peer);
}

void PeerPort::Check(NodeNumber peer, const absl::Status& status) {
  if (status.ok()) return;
  context_.findings.Report(
      "peer_frames", absl::StrCat("node ", node_, ", connection with node ",
                                  peer, ": ", status.message()));
}

}  // namespace jaco::sim
