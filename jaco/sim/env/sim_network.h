#ifndef JACO_SIM_ENV_SIM_NETWORK_H_
#define JACO_SIM_ENV_SIM_NETWORK_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/network.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// How a link treats frames. Chances are in a million.
struct LinkOptions {
  Duration delay_base = Microseconds(50);
  Duration delay_tail = Microseconds(50);  // on average, on top of the base
  uint32_t loss = 0;
  uint32_t duplicate = 0;
  uint32_t reorder = 0;  // the frame does not wait for those before it
  // Another copy arrives much later, when nobody waits for it any more.
  uint32_t late = 0;
  Duration late_by;  // on average
};

// What a link carries, as a queue in front of a slow wire.
struct Bandwidth {
  int64_t bytes_per_second = 0;  // 0: no limit
  // What waits beyond this is dropped, the newest first; one frame always fits.
  size_t queue_bytes = 0;
};

class SimNetwork;

// Every link between the nodes of a world. What a link draws depends on nothing
// but the seed, the link and the frames it was given.
class Fabric {
 public:
  // Beyond these frames are dropped.
  static constexpr size_t kInFlightMax = 8192;  // in one direction
  static constexpr size_t kCloggedMax = 1024;

  // `queue` and `trace` outlive the fabric.
  Fabric(EventQueue& queue, Trace& trace, uint64_t seed,
         const LinkOptions& options);
  Fabric(const Fabric&) = delete;
  Fabric& operator=(const Fabric&) = delete;

  // No frame is lost, repeated, overtaken or late by chance any more.
  void Calm();
  bool calm() const { return calm_; }

  // Called with every frame as it leaves its sender, whatever the link does to
  // it then.
  using SendObserver = absl::AnyInvocable<void(NodeNumber from, NodeNumber to,
                                               absl::string_view frame)>;
  void SetSendObserver(SendObserver observer) {
    send_observer_ = std::move(observer);
  }

  // Frames from `from` to `to`, those in flight included, are lost until every
  // Cut has its Mend.
  void Cut(NodeNumber from, NodeNumber to);
  void Mend(NodeNumber from, NodeNumber to);
  // Frames wait at the link until every Clog has its Release; the last lets
  // them go one by one.
  void Clog(NodeNumber from, NodeNumber to);
  void Release(NodeNumber from, NodeNumber to);
  // Frames that begin with `head` wait, while all others pass, until LetPass:
  // then they leave together. One kind at a time; "": none.
  void KeepBack(NodeNumber from, NodeNumber to, std::string head);
  void LetPass(NodeNumber from, NodeNumber to);
  // Delays are multiplied; 1 is normal.
  void SetSlowness(NodeNumber from, NodeNumber to, int64_t factor);
  // Frames leave one after the other, in order, as fast as that allows. Without
  // a limit all that waits leaves.
  void SetBandwidth(NodeNumber from, NodeNumber to, const Bandwidth& bandwidth);
  // Whether a link is neither cut nor clogged.
  bool IsOpen(NodeNumber from, NodeNumber to) {
    const Link& link = LinkBetween(from, to);
    return link.cuts == 0 && link.clogs == 0;
  }
  // The frame that arrives with `event`, and its number; for observers: it
  // looks at all that are under way.
  std::pair<env::FramePtr, uint64_t> Arriving(EventId event) const;
  // When the last frame of all that are under way arrives, unless it is lost. A
  // link that was slow holds up what follows until then.
  Instant LastArrival() const;
  // Whether somebody on `node` uses the network.
  bool IsUp(NodeNumber node) const {
    return ports_[node] != nullptr || stream_ports_[node] != nullptr;
  }
  // The server on `node` is about to go, and sends nothing any more.
  void Silence(NodeNumber node) {
    ports_[node] = nullptr;
    stream_ports_[node] = nullptr;
  }
  // No link is cut, clogged, slow or narrow any more.
  void HealAll();

  // The process of `node` is gone: the others that can be reached hear of it
  // after the link's delay; with `drop_in_flight` nothing that is under way
  // from or to it arrives.
  void ResetConnections(NodeNumber node, bool drop_in_flight);
  // `node` is another server from now on, whose connections are its own:
  // ResetConnections, and what clogged links hold is lost as well.
  void Replace(NodeNumber node);
  // The connections between two nodes break, and nothing else does: what waits
  // or is under way between them is lost, and each hears, after the link's
  // delay, that the other is gone. Who cannot be reached hears nothing.
  void ResetConnection(NodeNumber a, NodeNumber b);

  // ---- For servers that talk through byte streams instead of a SimNetwork.

  // A frame with its number in the trace, or with 0 if the trace omits it.
  struct Parcel {
    env::FramePtr frame;
    uint64_t number = 0;
  };
  class StreamPort {
   public:
    virtual ~StreamPort() = default;
    // Queues a frame for a connection to `to`.
    virtual void Carry(NodeNumber to, Parcel parcel) = 0;
    // Resets all connections with `peer`.
    virtual void ResetStreams(NodeNumber peer) = 0;
  };

  // `port` must live until Silence.
  void Attach(NodeNumber node, StreamPort* port) { stream_ports_[node] = port; }
  StreamPort* stream_port(NodeNumber node) const { return stream_ports_[node]; }
  // Shows a frame to the observers, and passes it to the sender's port as soon
  // as KeepBack allows.
  void SendOverStream(NodeNumber from, NodeNumber to, env::FramePtr frame);
  // Shows in the trace that a frame will not arrive.
  void ShowDrop(NodeNumber from, NodeNumber to, const Parcel& parcel);
  // Returns when a packet of a stream arrives, or nullopt if the link loses it.
  std::optional<Instant> TransmitPacket(NodeNumber from, NodeNumber to,
                                        size_t bytes);

 private:
  friend class SimNetwork;

  struct Link {
    explicit Link(uint64_t seed) : prng(seed) {}
    Prng prng;
    int cuts = 0;
    int clogs = 0;
    int64_t slowness = 1;
    uint32_t in_flight = 0;
    Instant last_arrival;
    Bandwidth bandwidth;
    Instant busy_until;       // with the packets of streams, while narrow
    std::deque<Parcel> held;  // while clogged or narrow
    size_t held_bytes = 0;
    EventId transmission = 0;  // of the first of them; 0: none
    std::string kept_head;     // see KeepBack
    std::vector<Parcel> kept;
  };
  struct Flight {
    Parcel parcel;  // without a frame: free
    EventId event = 0;
    NodeNumber from = 0;
    NodeNumber to = 0;
  };

  Link& LinkBetween(NodeNumber from, NodeNumber to) {
    return links_[static_cast<size_t>(from) * (kNodesMax + 1) + to];
  }
  void Send(NodeNumber from, NodeNumber to, env::FramePtr frame);
  // Numbers a frame and shows it to the observers.
  Parcel Announce(NodeNumber from, NodeNumber to, env::FramePtr frame);
  static bool KeepsBack(const Link& link, const Parcel& parcel);
  void Hold(Link& link, NodeNumber from, NodeNumber to, Parcel parcel);
  // Starts the transmission of the first frame that is held, unless one runs.
  void Transmit(NodeNumber from, NodeNumber to);
  void OnTransmitted(NodeNumber from, NodeNumber to);
  // Nothing holds frames at the link any more.
  void LetGo(Link& link, NodeNumber from, NodeNumber to);
  void Launch(Link& link, NodeNumber from, NodeNumber to, Parcel parcel,
              Instant arrival);
  void Arrive(uint32_t flight);
  void Drop(NodeNumber from, NodeNumber to, const Parcel& parcel);
  Instant ArrivalTime(Link& link);
  void LoseFlights(absl::FunctionRef<bool(const Flight&)> lost);
  void LoseHeld(NodeNumber from, NodeNumber to);
  // Tells `peer`, if it can be reached, that `node` is gone.
  void TellDown(NodeNumber node, NodeNumber peer);
  uint32_t TakeFlight();
  // Returns what was under way.
  Parcel EndFlight(uint32_t flight);

  EventQueue& queue_;
  Trace& trace_;
  LinkOptions options_;
  SendObserver send_observer_;
  std::vector<Link> links_;
  std::array<SimNetwork*, kNodesMax + 1> ports_ = {};
  std::array<StreamPort*, kNodesMax + 1> stream_ports_ = {};
  std::vector<Flight> flights_;
  std::vector<uint32_t> free_flights_;
  uint64_t sent_ = 0;
  bool calm_ = false;
};

// One incarnation's access to the fabric. PeerIds are node numbers.
class SimNetwork final : public env::Network {
 public:
  SimNetwork(Fabric& fabric, NodeNumber node);
  ~SimNetwork() override;

  void Send(const env::PeerAddress& to, env::FramePtr frame) override;
  void Bind(env::FrameReceiver* receiver) override { receiver_ = receiver; }

 private:
  friend class Fabric;

  Fabric& fabric_;
  const NodeNumber node_;
  env::FrameReceiver* receiver_ = nullptr;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_ENV_SIM_NETWORK_H_
