// Carries a server's frames over simulated TCP connections, for
// SwarmOptions::peer_streams. Frames from one peer arrive once and in order.
// Before any frame that follows a gap, the receiver gets OnPeerDown. So does
// the sender when its connection fails.

#ifndef JACO_JACO_SIM_PROCESS_SOCKETS_STREAM_NETWORK_H_
#define JACO_JACO_SIM_PROCESS_SOCKETS_STREAM_NETWORK_H_

#include <map>
#include <memory>
#include <string>

#include "jaco/env/event_loop.h"
#include "jaco/env/network.h"
#include "jaco/sim/process/sockets/tcp_socket.h"

namespace jaco::sim {

class StreamNetwork final : public env::Network {
 public:
  // `ip` and `loop` must outlive this object, and `loop` must not run after it.
  StreamNetwork(IpNetwork& ip, env::EventLoop& loop, NodeNumber node);
  ~StreamNetwork() override;

  void Send(const env::PeerAddress& to, env::FramePtr frame) override;
  void Bind(env::FrameReceiver* receiver) override { receiver_ = receiver; }

 private:
  struct Connection {
    std::shared_ptr<TcpSocket> socket;
    std::string buffer;  // Bytes that wait to be sent, or to be complete.
  };
  using Connections = std::map<NodeNumber, Connection>;

  void Watch(TcpSocket& socket);
  void Poll();
  void Accept();
  // These return false if the connection has ended.
  static bool Flush(Connection& connection);
  bool Read(NodeNumber peer, Connection& connection);
  void End(Connections& connections, NodeNumber peer);

  IpNetwork& ip_;
  env::EventLoop& loop_;
  const NodeNumber node_;
  const std::shared_ptr<TcpSocket> listener_;
  env::FrameReceiver* receiver_ = nullptr;
  Connections outgoing_;
  Connections incoming_;
  bool poll_is_posted_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_PROCESS_SOCKETS_STREAM_NETWORK_H_
