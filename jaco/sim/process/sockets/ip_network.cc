#include "jaco/sim/process/sockets/ip_network.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

constexpr Duration kLoopbackDelay = Microseconds(10);
// Linux's default range of ephemeral ports.
constexpr uint16_t kFirstEphemeralPort = 32768;
constexpr uint16_t kEphemeralPorts = 28232;
constexpr size_t kShownBytesMax = 120;

bool IsLoopbackIp(uint32_t ip) { return ip >> 24 == kLoopbackIp >> 24; }

std::string PayloadText(absl::string_view data) {
  std::string text(data.substr(0, kShownBytesMax));
  std::ranges::replace_if(
      text, [](char c) { return c < ' ' || c > '~'; }, '.');
  return text.empty() ? "" : " " + text;
}

}  // namespace

std::string IpText(uint32_t ip) {
  return absl::StrCat(ip >> 24, ".", ip >> 16 & 255, ".", ip >> 8 & 255, ".",
                      ip & 255);
}

int IpSocket::Bind(SocketAddress address) {
  if (local_.port != 0) return EINVAL;
  if (IpNetwork::NodeAt(node_, address.ip) != node_) return EADDRNOTAVAIL;
  return network_.Bind(*this, address);
}

SocketAddress IpSocket::SourceFor(const SocketAddress& to) const {
  if (local_.ip != 0) return local_;
  const bool loopback = to.ip == 0 || IsLoopbackIp(to.ip);
  return {loopback ? kLoopbackIp : IpOfNode(node_), local_.port};
}

void IpSocket::ReleasePort() {
  auto& bound = network_.hosts_[node_].bound;
  const auto [first, last] = bound.equal_range({protocol_, local_.port});
  const auto own = std::find_if(
      first, last, [this](const auto& entry) { return entry.second == this; });
  if (own != last) bound.erase(own);
}

IpNetwork::IpNetwork(EventQueue& queue, Trace& trace, Fabric& fabric,
                     uint64_t seed, const LinkOptions& options)
    : queue_(queue),
      trace_(trace),
      fabric_(fabric),
      owner_(queue.NewOwner()),
      duplicate_ppm_(options.duplicate) {
  for (size_t node = 0; node < hosts_.size(); ++node) {
    hosts_[node].duplicates = MakeStream(seed, Stream::kDatagrams, node);
  }
}

void IpNetwork::Host::ResetStreams(NodeNumber peer) {
  // A reset may remove sockets.
  const auto all = sockets;
  for (const auto& [id, socket] : all) socket->OnLinkReset(peer);
}

void IpNetwork::PowerOn(NodeNumber node) { hosts_[node].powered = true; }

void IpNetwork::PowerOff(NodeNumber node) {
  Host& host = hosts_[node];
  host.powered = false;
  host.bound.clear();
  for (const auto& [id, socket] : std::exchange(host.sockets, {})) {
    socket->removed_ = true;
  }
}

void IpNetwork::Add(const std::shared_ptr<IpSocket>& socket) {
  Host& host = hosts_[socket->node_];
  socket->id_ = ++sockets_opened_;
  host.sockets.emplace(socket->id_, socket);
  fabric_.Attach(socket->node_, &host);
}

void IpNetwork::Remove(IpSocket& socket) {
  socket.removed_ = true;
  socket.ReleasePort();
  hosts_[socket.node_].sockets.erase(socket.id_);
}

int IpNetwork::Bind(IpSocket& socket, SocketAddress address) {
  Host& host = hosts_[socket.node_];
  for (int tries = 0; address.port == 0; ++tries) {
    if (tries == kEphemeralPorts) return EADDRNOTAVAIL;
    host.ports_chosen = (host.ports_chosen + 1) % kEphemeralPorts;
    const uint16_t port = kFirstEphemeralPort + host.ports_chosen;
    if (!host.bound.contains({socket.protocol_, port})) address.port = port;
  }
  const Port port(socket.protocol_, address.port);
  const auto [first, last] = host.bound.equal_range(port);
  const bool taken = std::any_of(first, last, [&address](const auto& entry) {
    const uint32_t ip = entry.second->local_.ip;
    return ip == 0 || address.ip == 0 || ip == address.ip;
  });
  if (taken) return EADDRINUSE;
  socket.local_ = address;
  host.bound.emplace(port, &socket);
  return 0;
}

IpSocket* IpNetwork::Find(NodeNumber node, IpSocket::Protocol protocol,
                          const SocketAddress& address) {
  const uint32_t wanted = address.ip == 0 ? kLoopbackIp : address.ip;
  auto [entry, last] = hosts_[node].bound.equal_range({protocol, address.port});
  for (; entry != last; ++entry) {
    IpSocket* const socket = entry->second;
    const uint32_t ip = socket->local_.ip;
    if ((ip == 0 || ip == wanted) && socket->AcceptsNewPeers()) return socket;
  }
  return nullptr;
}

NodeNumber IpNetwork::NodeAt(NodeNumber from, uint32_t ip) {
  if (ip == 0 || IsLoopbackIp(ip)) return from;
  if (ip < IpOfNode(1) || ip > IpOfNode(kNodesMax)) return kWorld;
  return static_cast<NodeNumber>(ip - IpOfNode(0));
}

std::optional<Instant> IpNetwork::Route(const Packet& packet) {
  if (packet.from == packet.to) return queue_.now() + kLoopbackDelay;
  if (!hosts_[packet.to].powered) return std::nullopt;
  return fabric_.TransmitPacket(packet.from, packet.to, packet.data.size());
}

void IpNetwork::Deliver(const Packet& packet, Instant when, env::Task arrive) {
  const auto size = static_cast<uint32_t>(packet.data.size());
  if (trace_.watched() && packet.from != packet.to) {
    trace_.Show(
        {EventKind::kSend, packet.from, packet.to, size},
        absl::StrCat(packet.kind, " :", packet.port, PayloadText(packet.data)),
        ++packets_);
    arrive = [this, number = packets_, arrive = std::move(arrive),
              label = EventLabel{EventKind::kFrame, packet.to, packet.from,
                                 size}]() mutable {
      trace_.Show(label, {}, number);
      arrive();
    };
  }
  queue_.Schedule(when, owner_,
                  {EventKind::kStream, packet.to, packet.from, size},
                  std::move(arrive));
}

bool IpNetwork::Duplicates(NodeNumber from, NodeNumber to) {
  return from != to && !fabric_.calm() &&
         hosts_[from].duplicates.Chance(duplicate_ppm_, 1'000'000);
}

EventId IpNetwork::After(Duration delay, NodeNumber node, env::Task task) {
  return queue_.Schedule(queue_.now() + delay, owner_,
                         {EventKind::kTransmit, kWorld, node}, std::move(task));
}

}  // namespace jaco::sim
