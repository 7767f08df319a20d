// A simulated TCP socket. Bytes arrive in order or the connection breaks. A
// lost packet is sent again after Linux's timeouts, and delays those behind it.

#ifndef JACO_JACO_SIM_PROCESS_SOCKETS_TCP_SOCKET_H_
#define JACO_JACO_SIM_PROCESS_SOCKETS_TCP_SOCKET_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/process/sockets/ip_network.h"

namespace jaco::sim {

class TcpSocket final : public IpSocket {
 public:
  enum class State : uint8_t {
    kIdle,
    kListening,
    kConnecting,
    kConnected,
    kBroken,  // Refused, reset or timed out.
    kClosed,
  };
  // The socket options that detect a lost peer, with Linux's defaults.
  struct Timeouts {
    bool keep_alive = false;
    Duration keep_alive_idle = Seconds(7200);
    Duration keep_alive_interval = Seconds(75);
    int64_t keep_alive_probes = 9;
    Duration unacknowledged = {};  // TCP_USER_TIMEOUT; 0 is the default.
  };
  // The most bytes that may be sent before the peer has consumed them.
  static constexpr size_t kWindowBytes = size_t{1} << 20;

  // Use IpNetwork::Open.
  TcpSocket(IpNetwork& network, NodeNumber node)
      : IpSocket(network, node, Protocol::kTcp) {}

  State state() const { return state_; }
  const Timeouts& timeouts() const { return timeouts_; }
  void SetTimeouts(const Timeouts& timeouts);

  // These return 0 or an error. `Connect` only starts the handshake.
  int Listen();
  int Connect(const SocketAddress& to);
  // Resets the connections in the backlog, and refuses new ones.
  void StopListening();
  size_t backlog() const { return backlog_.size(); }
  // Requires a backlog.
  std::shared_ptr<TcpSocket> Accept();

  // Returns how many bytes `Send` takes now.
  size_t send_space() const;
  void Send(absl::string_view bytes);
  // Sends the end of the stream.
  void ShutDown();
  bool is_shut_down() const { return shut_down_; }

  // Returns the bytes that have arrived and are not consumed.
  absl::string_view received() const {
    return absl::string_view(received_).substr(consumed_);
  }
  void Consume(size_t bytes);
  // Returns true if the peer sends nothing after `received()`.
  bool at_end() const { return at_end_; }

  // Closes the socket. The peer gets a reset if `abort` is set or received
  // bytes are left, and otherwise the remaining bytes and the end of the
  // stream.
  void Close(bool abort = false);

 private:
  enum class Kind : uint8_t { kSyn, kSynAck, kData, kFin, kReset, kProbe };
  struct Segment {
    Kind kind;
    std::string data = {};
  };

  void OnLinkReset(NodeNumber peer) override;
  bool AcceptsNewPeers() const override { return state_ == State::kListening; }

  std::shared_ptr<TcpSocket> Self() {
    return std::static_pointer_cast<TcpSocket>(shared_from_this());
  }
  void Queue(Segment segment);
  void Transmit();
  void OnLost();
  Duration TimeToGiveUp() const;
  void ScheduleProbe();
  void Probe();
  // These two run on the sender's object when a segment reaches its peer's
  // node.
  void OnArrival(const Segment& segment);
  void OnSynArrival();
  void Receive(const Segment& segment);
  // Returns a new socket on the peer's node that is connected to this one.
  std::shared_ptr<TcpSocket> OpenCounterpart();
  void Break(int error);

  State state_ = State::kIdle;
  Timeouts timeouts_;
  NodeNumber peer_node_ = kWorld;
  std::weak_ptr<TcpSocket> peer_;
  std::deque<std::shared_ptr<TcpSocket>> backlog_;

  std::deque<Segment> unsent_;
  size_t outstanding_ = 0;  // Sent, but not consumed by the peer.
  bool shut_down_ = false;
  Instant last_arrival_;
  // Set while the first unsent segment is being lost.
  std::optional<Instant> lost_since_;
  Duration retry_delay_;
  EventId retry_ = 0;
  EventId probe_ = 0;
  // Set during the handshake, and while the window is full.
  std::optional<Instant> waiting_since_;

  std::string received_;
  size_t consumed_ = 0;
  bool at_end_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_PROCESS_SOCKETS_TCP_SOCKET_H_
