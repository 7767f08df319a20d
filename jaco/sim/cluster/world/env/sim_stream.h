// The simulated twin of a TCP connection.

#ifndef JACO_SIM_CLUSTER_WORLD_ENV_SIM_STREAM_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_SIM_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/event_loop.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

class SimStream;

// A process that has streams. Their callbacks run in kStream events of `node`,
// so they wait while it is paused. Clients use kWorld.
class StreamHost {
 public:
  // `queue` must outlive the host.
  StreamHost(EventQueue& queue, NodeNumber node) : queue_(queue), node_(node) {}
  // Acts as a crash: closes the streams and destroys their callbacks unrun.
  ~StreamHost();
  StreamHost(const StreamHost&) = delete;
  StreamHost& operator=(const StreamHost&) = delete;

  // Returns the number of streams that have not been destroyed.
  size_t streams() const { return streams_.size(); }
  // Returns how many of them the other side has closed.
  size_t abandoned() const;
  // Resets all connections with `peer`.
  void ResetStreamsWith(NodeNumber peer);

 private:
  friend class SimStream;

  EventQueue& queue_;
  const NodeNumber node_;
  std::map<uint64_t, SimStream*> streams_;
  uint64_t opened_ = 0;
};

struct StreamOptions {
  // Returns options that range from harmless to hostile.
  static StreamOptions Draw(Prng& prng);

  // Writes wait while this many bytes are in flight or unread.
  size_t buffer_bytes = 64 << 10;
  // The share of reads and writes that transfer less than they could.
  uint32_t split_percent = 0;
  // Each write takes between half of this and all of it to arrive.
  Duration delay = Microseconds(200);
  // If set, replaces `delay`. Returns when a packet arrives, or nullopt if it
  // is lost. It is then sent again after `retransmit_after`, and the connection
  // fails after `give_up_after` without progress.
  std::function<std::optional<Instant>(NodeNumber from, NodeNumber to,
                                       size_t bytes)>
      transmit = nullptr;
  Duration retransmit_after = Milliseconds(20);
  Duration give_up_after = Seconds(10);
};

// Unlike a socket, a SimStream may be destroyed while operations are pending,
// and from their callbacks. It then closes, and no callback runs any more.
class SimStream final : public env::ClientStream {
 public:
  // Returns the ends of a new connection: first that of `a`, then that of `b`.
  static std::pair<std::unique_ptr<SimStream>, std::unique_ptr<SimStream>>
  Connect(StreamHost& a, StreamHost& b, StreamOptions options, Prng prng);

  ~SimStream() override;
  SimStream(const SimStream&) = delete;
  SimStream& operator=(const SimStream&) = delete;

  void Read(absl::Span<char> space, Done done) override;
  void Write(absl::Span<const absl::string_view> pieces, Done done) override;
  void Close() override;
  void SetTimeout(Duration timeout) override;
  void ClearTimeout() override;
  void Cancel() override;
  bool HasHungUp() override;
  void ShutDown(bool close_notify, env::Task done) override;

  // Breaks the connection, as a middlebox would. All unread bytes are lost, and
  // both ends get kUnavailable.
  void Reset();

 private:
  friend class StreamHost;
  class Connection;
  struct End;

  SimStream(StreamHost& host, std::shared_ptr<Connection> connection, End& end);
  // Closes the stream and drops its callbacks, which may destroy it.
  void Detach();

  StreamHost* host_;  // Null after Detach.
  const uint64_t number_;
  const std::shared_ptr<Connection> connection_;
  End& end_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_SIM_STREAM_H_
