// A model of the peer transport: which frames are queued, which are written to
// which connection, and which must arrive next.

#ifndef JACO_SIM_CLUSTER_WORLD_PEER_FRAME_LEDGER_H_
#define JACO_SIM_CLUSTER_WORLD_PEER_FRAME_LEDGER_H_

#include <cstddef>
#include <cstdint>
#include <deque>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/net/peer_protocol/peer_transport_options.h"
#include "jaco/sim/env/sim_network.h"

namespace jaco::sim {

// The frames that a server has queued for one peer.
struct FrameBacklog {
  void Push(Fabric::Parcel parcel);
  // Requires that there is a frame.
  Fabric::Parcel Pop();
  // Checks that the transport has dropped a new frame of `size` bytes if and
  // only if the frame does not fit. `dropped` counts the frames that it
  // dropped.
  absl::Status CheckSend(size_t size, uint64_t dropped,
                         const net::PeerTransportOptions& limits) const;

  std::deque<Fabric::Parcel> frames;
  size_t bytes = 0;
};

// Follows one connection. Each method returns an error if the transport departs
// from the model.
class FrameLedger {
 public:
  // Called when the sender starts a write. `pieces` must be the rest of the
  // last batch, or a new batch of frames from the front of `backlog`.
  absl::Status OnWrite(absl::Span<const absl::string_view> pieces,
                       FrameBacklog& backlog);
  void OnWritten(size_t bytes) { unwritten_ -= bytes; }

  void OnReceived(size_t bytes) { received_ += bytes; }
  // Called when the receiver delivers `frame`. Sets `parcel` to the sent frame.
  absl::Status OnDelivered(absl::string_view frame, Fabric::Parcel* parcel);
  // Called when the receiver asks for more bytes.
  absl::Status OnRead() const;

  size_t received() const { return received_; }
  const std::deque<Fabric::Parcel>& in_flight() const { return in_flight_; }

 private:
  static constexpr size_t kHelloBytes = 25;
  static constexpr size_t kLengthBytes = 4;

  bool HasWholeFrame() const;

  std::deque<Fabric::Parcel> in_flight_;
  bool greeted_ = false;
  size_t unwritten_ = 0;
  size_t received_ = 0;
  size_t next_frame_at_ = kHelloBytes;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_PEER_FRAME_LEDGER_H_
