#include "jaco/sim/process/sockets/stream_network.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

constexpr uint16_t kStreamPort = 7000;
// A connection with more unsent bytes than this is closed.
constexpr size_t kStreamBufferBytesMax = 2 * env::kFrameBytesMax;
// A server would also give up on a peer after about this time.
constexpr Duration kStreamTimeout = Seconds(5);

}  // namespace

StreamNetwork::StreamNetwork(IpNetwork& ip, env::EventLoop& loop,
                             NodeNumber node)
    : ip_(ip), loop_(loop), node_(node), listener_(ip.Open<TcpSocket>(node)) {
  JACO_CHECK(listener_->Bind({0, kStreamPort}) == 0);
  JACO_CHECK(listener_->Listen() == 0);
  Watch(*listener_);
}

// NOLINTNEXTLINE(bugprone-exception-escape): shared pointers own all sockets.
StreamNetwork::~StreamNetwork() {
  listener_->Close();
  for (Connections* connections : {&outgoing_, &incoming_}) {
    for (auto& [peer, connection] : *connections) connection.socket->Close();
  }
}

void StreamNetwork::Send(const env::PeerAddress& to, env::FramePtr frame) {
  if (to.id == kWorld || to.id > kNodesMax || to.id == node_) return;
  const auto peer = static_cast<NodeNumber>(to.id);
  Connection& connection = outgoing_[peer];
  if (connection.socket == nullptr) {
    connection.socket = ip_.Open<TcpSocket>(node_);
    connection.socket->SetTimeouts({.unacknowledged = kStreamTimeout});
    Watch(*connection.socket);
    JACO_CHECK(connection.socket->Connect({IpOfNode(peer), kStreamPort}) == 0);
  }
  if (connection.buffer.size() > kStreamBufferBytesMax) return;
  const auto size = static_cast<uint32_t>(frame->size());
  connection.buffer.append(reinterpret_cast<const char*>(&size), sizeof(size));
  connection.buffer += *frame;
  if (!Flush(connection)) loop_.Post([this] { Poll(); });
}

void StreamNetwork::Watch(TcpSocket& socket) {
  socket.SetObserver([this] {
    if (!std::exchange(poll_is_posted_, true)) loop_.Post([this] { Poll(); });
  });
}

void StreamNetwork::Poll() {
  poll_is_posted_ = false;
  for (NodeNumber peer = 1; peer <= kNodesMax; ++peer) {
    const auto out = outgoing_.find(peer);
    if (out != outgoing_.end() && !Flush(out->second)) End(outgoing_, peer);
    const auto in = incoming_.find(peer);
    if (in != incoming_.end() && !Read(peer, in->second)) End(incoming_, peer);
  }
  Accept();
}

void StreamNetwork::Accept() {
  while (listener_->backlog() > 0) {
    std::shared_ptr<TcpSocket> socket = listener_->Accept();
    const auto peer =
        static_cast<NodeNumber>(socket->remote()->ip - IpOfNode(0));
    if (incoming_.contains(peer)) End(incoming_, peer);
    Watch(*socket);
    Connection& connection = incoming_[peer] = {std::move(socket), ""};
    if (!Read(peer, connection)) End(incoming_, peer);
  }
}

bool StreamNetwork::Flush(Connection& connection) {
  TcpSocket& socket = *connection.socket;
  if (socket.state() == TcpSocket::State::kBroken || socket.at_end() ||
      connection.buffer.size() > kStreamBufferBytesMax) {
    return false;
  }
  const size_t size = std::min(socket.send_space(), connection.buffer.size());
  if (size > 0)
    socket.Send(absl::string_view(connection.buffer).substr(0, size));
  connection.buffer.erase(0, size);
  return true;
}

bool StreamNetwork::Read(NodeNumber peer, Connection& connection) {
  TcpSocket& socket = *connection.socket;
  connection.buffer.append(socket.received().data(), socket.received().size());
  socket.Consume(socket.received().size());
  absl::string_view rest = connection.buffer;
  uint32_t size = 0;
  while (rest.size() >= sizeof(size)) {
    std::memcpy(&size, rest.data(), sizeof(size));
    if (rest.size() - sizeof(size) < size) break;
    if (receiver_ != nullptr) {
      receiver_->OnFrame(peer, rest.substr(sizeof(size), size));
    }
    rest.remove_prefix(sizeof(size) + size);
  }
  connection.buffer.erase(0, connection.buffer.size() - rest.size());
  return socket.state() != TcpSocket::State::kBroken && !socket.at_end();
}

void StreamNetwork::End(Connections& connections, NodeNumber peer) {
  connections.extract(peer).mapped().socket->Close(/*abort=*/true);
  if (receiver_ != nullptr) receiver_->OnPeerDown(peer);
}

}  // namespace jaco::sim
