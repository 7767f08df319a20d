#include "jaco/sim/process/sockets/udp_socket.h"

#include <cerrno>
#include <memory>
#include <optional>
#include <utility>

namespace jaco::sim {
namespace {

constexpr size_t kDatagramBytesMax = 65507;
// Further datagrams are dropped.
constexpr size_t kQueuedDatagramsMax = 256;

}  // namespace

int UdpSocket::Connect(const SocketAddress& to) {
  if (IpNetwork::NodeAt(node_, to.ip) == kWorld) return ENETUNREACH;
  if (const int error = EnsureBound()) return error;
  local_ = SourceFor(to);
  remote_ = {to.ip == 0 ? kLoopbackIp : to.ip, to.port};
  return 0;
}

int UdpSocket::SendTo(const SocketAddress& to, absl::string_view data) {
  if (data.size() > kDatagramBytesMax) return EMSGSIZE;
  const NodeNumber node = IpNetwork::NodeAt(node_, to.ip);
  if (node == kWorld) return ENETUNREACH;
  if (const int error = EnsureBound()) return error;
  const IpNetwork::Packet packet{node_, node, to.port, "udp", data};
  const auto self = std::static_pointer_cast<UdpSocket>(shared_from_this());
  for (int i = network_.Duplicates(node_, node) ? 2 : 1; i > 0; --i) {
    const std::optional<Instant> arrival = network_.Route(packet);
    if (!arrival.has_value()) continue;
    Datagram datagram{SourceFor(to), std::string(data)};
    network_.Deliver(packet, *arrival,
                     [self, node, to, datagram = std::move(datagram)] {
                       self->OnArrival(node, to, datagram);
                     });
  }
  return 0;
}

void UdpSocket::OnArrival(NodeNumber node, const SocketAddress& to,
                          Datagram datagram) {
  auto* const receiver =
      static_cast<UdpSocket*>(network_.Find(node, Protocol::kUdp, to));
  if (receiver == nullptr) {
    if (remote_ != to || removed_ || !network_.hosts_[node].powered) return;
    error_ = ECONNREFUSED;
    return Notify();
  }
  if (receiver->remote_.value_or(datagram.from) != datagram.from ||
      receiver->received_.size() == kQueuedDatagramsMax) {
    return;
  }
  receiver->received_.push_back(std::move(datagram));
  receiver->Notify();
}

void UdpSocket::Close() {
  const std::shared_ptr<IpSocket> self = shared_from_this();
  SetObserver(nullptr);
  if (!removed_) network_.Remove(*this);
}

}  // namespace jaco::sim
