// A simulated UDP socket. Datagrams may be lost, duplicated and reordered.

#ifndef JACO_JACO_SIM_PROCESS_SOCKETS_UDP_SOCKET_H_
#define JACO_JACO_SIM_PROCESS_SOCKETS_UDP_SOCKET_H_

#include <cstddef>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/sim/process/sockets/ip_network.h"

namespace jaco::sim {

class UdpSocket final : public IpSocket {
 public:
  struct Datagram {
    SocketAddress from;
    std::string data;
  };

  // Use IpNetwork::Open.
  UdpSocket(IpNetwork& network, NodeNumber node)
      : IpSocket(network, node, Protocol::kUdp) {}

  // These return 0 or an error. A connected socket receives only from its peer,
  // and gets ECONNREFUSED if the peer's port is closed.
  int Connect(const SocketAddress& to);
  int SendTo(const SocketAddress& to, absl::string_view data);

  // The reader removes datagrams from the front.
  std::deque<Datagram>& received() { return received_; }
  void Close();

 private:
  bool AcceptsNewPeers() const override { return true; }
  void OnArrival(NodeNumber node, const SocketAddress& to, Datagram datagram);

  std::deque<Datagram> received_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_PROCESS_SOCKETS_UDP_SOCKET_H_
