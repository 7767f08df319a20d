// TCP and UDP over the links of a `Fabric`. Node N has the address 10.0.0.N.
// Errors are errno values.

#ifndef JACO_JACO_SIM_PROCESS_SOCKETS_IP_NETWORK_H_
#define JACO_JACO_SIM_PROCESS_SOCKETS_IP_NETWORK_H_

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_network.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// An IPv4 address and a port, in host byte order.
struct SocketAddress {
  uint32_t ip = 0;  // 0 stands for every address of the node.
  uint16_t port = 0;

  friend auto operator<=>(const SocketAddress&, const SocketAddress&) = default;
};

inline constexpr uint32_t kLoopbackIp = 0x7f000001;
constexpr uint32_t IpOfNode(NodeNumber node) { return 0x0a000000u + node; }
std::string IpText(uint32_t ip);

class IpNetwork;

// What TcpSocket and UdpSocket have in common. The network keeps a socket until
// it is closed and has sent everything, or until its node loses power.
class IpSocket : public std::enable_shared_from_this<IpSocket> {
 public:
  enum class Protocol : uint8_t { kTcp, kUdp };

  virtual ~IpSocket() = default;

  // `observer` is called when the socket may have become readable or writable.
  // It must not close a socket.
  void SetObserver(absl::AnyInvocable<void()> observer) {
    observer_ = std::move(observer);
  }
  // Port 0 selects a free port. Returns 0 or an error.
  int Bind(SocketAddress address);
  // Returns the pending error, or 0, and clears it.
  int TakeError() { return std::exchange(error_, 0); }
  bool has_error() const { return error_ != 0; }

  const SocketAddress& local() const { return local_; }
  const std::optional<SocketAddress>& remote() const { return remote_; }

 protected:
  IpSocket(IpNetwork& network, NodeNumber node, Protocol protocol)
      : network_(network), node_(node), protocol_(protocol) {}

  // Called if the connections with `peer` break.
  virtual void OnLinkReset(NodeNumber /*peer*/) {}
  // Returns true if packets for the socket's address go to this socket.
  virtual bool AcceptsNewPeers() const = 0;

  void Notify() {
    if (observer_ != nullptr) observer_();
  }
  // Binds the socket unless it is bound. Returns 0 or an error.
  int EnsureBound() { return local_.port == 0 ? Bind({}) : 0; }
  // Returns the address that a packet to node `to` has as its source.
  SocketAddress SourceFor(const SocketAddress& to) const;
  void ReleasePort();

  IpNetwork& network_;
  const NodeNumber node_;
  SocketAddress local_;
  std::optional<SocketAddress> remote_;
  int error_ = 0;
  bool removed_ = false;  // The network no longer has the socket.

 private:
  friend class IpNetwork;

  const Protocol protocol_;
  uint64_t id_ = 0;
  absl::AnyInvocable<void()> observer_;
};

class IpNetwork {
 public:
  // The references must outlive the network, and the network its sockets' use.
  IpNetwork(EventQueue& queue, Trace& trace, Fabric& fabric, uint64_t seed,
            const LinkOptions& options);
  ~IpNetwork() { queue_.CancelAll(owner_); }
  IpNetwork(const IpNetwork&) = delete;
  IpNetwork& operator=(const IpNetwork&) = delete;

  // Returns a new TcpSocket or UdpSocket.
  template <typename Socket>
  std::shared_ptr<Socket> Open(NodeNumber node) {
    auto socket = std::make_shared<Socket>(*this, node);
    Add(socket);
    return socket;
  }
  // Returns true if a socket has ever been opened.
  bool used() const { return sockets_opened_ > 0; }

  void PowerOn(NodeNumber node);
  // The node's sockets vanish, and their peers are not told.
  void PowerOff(NodeNumber node);

 private:
  friend class IpSocket;
  friend class TcpSocket;
  friend class UdpSocket;

  using Port = std::pair<IpSocket::Protocol, uint16_t>;
  struct Host final : Fabric::StreamPort {
    void Carry(NodeNumber /*to*/, Fabric::Parcel /*parcel*/) override {}
    void ResetStreams(NodeNumber peer) override;

    bool powered = false;
    uint16_t ports_chosen = 0;
    std::map<uint64_t, std::shared_ptr<IpSocket>> sockets;  // By ID.
    std::multimap<Port, IpSocket*> bound;
    Prng duplicates{0};
  };
  // What a packet shows in the trace.
  struct Packet {
    NodeNumber from;
    NodeNumber to;
    uint16_t port;  // The destination.
    absl::string_view kind;
    absl::string_view data = {};
  };

  void Add(const std::shared_ptr<IpSocket>& socket);
  void Remove(IpSocket& socket);
  int Bind(IpSocket& socket, SocketAddress address);
  // Returns the socket that takes new peers at `address`, or nullptr.
  IpSocket* Find(NodeNumber node, IpSocket::Protocol protocol,
                 const SocketAddress& address);
  // Returns the node that `from` reaches at `ip`, or kWorld if there is none.
  static NodeNumber NodeAt(NodeNumber from, uint32_t ip);
  // Returns when a packet that is sent now arrives, or nullopt if it is lost.
  std::optional<Instant> Route(const Packet& packet);
  // Calls `arrive` at `when`, in an event of the packet's destination.
  void Deliver(const Packet& packet, Instant when, env::Task arrive);
  // Returns true if the network sends another copy of a datagram.
  bool Duplicates(NodeNumber from, NodeNumber to);
  // Sets a timer of a node's kernel, which also runs while no server does.
  EventId After(Duration delay, NodeNumber node, env::Task task);

  EventQueue& queue_;
  Trace& trace_;
  Fabric& fabric_;
  const EventOwner owner_;
  const uint32_t duplicate_ppm_;
  std::array<Host, kNodesMax + 1> hosts_;
  uint64_t sockets_opened_ = 0;
  uint64_t packets_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_PROCESS_SOCKETS_IP_NETWORK_H_
