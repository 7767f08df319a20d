#include "jaco/sim/cluster/world/env/sim_stream.h"

#include <algorithm>
#include <array>
#include <deque>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/check.h"

namespace jaco::sim {

struct SimStream::End {
  struct Packet {
    enum class Kind { kData, kFin, kReset };
    Kind kind = Kind::kData;
    std::string bytes = {};
    size_t consumed = 0;
    Instant arrival = {};
  };
  struct Operation {
    Done done;  // Null if none is pending.
    std::optional<Instant> deadline;
    // Set once the outcome is known and only the callback remains to run.
    std::optional<absl::StatusOr<size_t>> result;
    EventId event = 0;
    Instant event_time;
  };

  void SetDeadline(std::optional<Instant> deadline) {
    JACO_CHECK(read.done == nullptr || write.done == nullptr);
    if (read.done == nullptr) read.deadline = deadline;
    if (write.done == nullptr) write.deadline = deadline;
  }

  NodeNumber node = kWorld;
  End* other = nullptr;
  bool closed = false;
  bool sent_fin = false;
  bool sent_reset = false;

  Operation read;
  absl::Span<char> space;
  Operation write;
  absl::InlinedVector<absl::string_view, 2> pieces;

  std::deque<Packet> unsent;  // The first was lost, and the others wait for it.
  std::optional<Instant> stalled_since;
  std::deque<Packet> input;  // In flight or unread, in the order of arrival.
  Instant last_arrival;
  size_t buffered = 0;  // Written by this end and not yet read by the other.
  // From then on, all operations fail with `error`.
  std::optional<Instant> fails_at;
  absl::Status error;
};

// Packets need no events of their own. Each pending operation has one event, at
// the earliest time at which it can finish.
class SimStream::Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Packet = End::Packet;
  using Operation = End::Operation;

  Connection(EventQueue& queue, StreamOptions options, Prng prng)
      : queue_(queue), options_(std::move(options)), prng_(prng) {
    JACO_CHECK(options_.buffer_bytes > 0);
    ends_[0].other = &ends_[1];
    ends_[1].other = &ends_[0];
  }

  End& end(size_t index) { return ends_[index]; }
  Instant now() const { return queue_.now(); }
  bool HasFailed(const End& end) const {
    return end.fails_at.has_value() && *end.fails_at <= now();
  }

  void Start(End& end, Operation& operation, Done done) {
    JACO_CHECK(operation.done == nullptr);
    operation.done = std::move(done);
    operation.result.reset();
    if (end.closed) return Cancel(end);
    // As with a socket, the bytes leave before the callback runs.
    if (&operation == &end.write) operation.result = TryWrite(end);
    Schedule(end, operation);
  }

  void Cancel(End& end) {
    for (Operation* operation : {&end.read, &end.write}) {
      if (operation->done == nullptr || operation->result.has_value()) continue;
      operation->result = absl::CancelledError("operation cancelled");
      Schedule(end, *operation);
    }
  }

  Done Drop(Operation& operation) {
    queue_.Cancel(std::exchange(operation.event, 0));
    return std::exchange(operation.done, nullptr);
  }

  void SendFin(End& end) {
    if (!std::exchange(end.sent_fin, true)) Send(end, {Packet::Kind::kFin});
  }

  void Close(End& end) {
    if (std::exchange(end.closed, true)) return;
    Cancel(end);
    end.other->buffered > 0 ? SendReset(end) : SendFin(end);
  }

  void Reset() {
    for (End& end : ends_) {
      end.input.clear();
      if (!end.sent_reset) end.unsent.clear();
    }
    for (End& end : ends_) SendReset(end);
  }

 private:
  void SendReset(End& end) {
    Send(end, {Packet::Kind::kReset});
    end.sent_reset = true;
  }

  void Send(End& from, Packet packet) {
    if (from.sent_reset) return;
    from.unsent.push_back(std::move(packet));
    if (!from.stalled_since.has_value()) Transmit(from);
  }

  void Transmit(End& from) {
    End& to = *from.other;
    if (to.closed) from.unsent.clear();
    for (; !from.unsent.empty(); from.unsent.pop_front()) {
      Packet& packet = from.unsent.front();
      const std::optional<Instant> arrival =
          options_.transmit != nullptr
              ? options_.transmit(from.node, to.node, packet.bytes.size())
              : now() + prng_.Between(options_.delay / 2, options_.delay);
      if (!arrival.has_value()) return RetransmitLater(from);
      from.stalled_since.reset();
      packet.arrival = to.last_arrival = std::max(to.last_arrival, *arrival);
      if (packet.kind == Packet::Kind::kReset) {
        Fail(to, packet.arrival, absl::UnavailableError("connection reset"));
      } else {
        to.input.push_back(std::move(packet));
        Schedule(to, to.read);
      }
    }
    from.stalled_since.reset();
  }

  void RetransmitLater(End& from) {
    if (!from.stalled_since.has_value()) from.stalled_since = now();
    if (now() - *from.stalled_since >= options_.give_up_after) {
      // The other end finds out through its keep-alive probes.
      for (End& end : ends_) {
        Fail(end, now(), absl::AbortedError("connection timed out"));
      }
      return;
    }
    queue_.Schedule(
        now() + options_.retransmit_after, kWorldOwner,
        {EventKind::kTransmit, kWorld, from.other->node},
        [self = weak_from_this().lock(), &from] { self->Transmit(from); });
  }

  void Fail(End& end, Instant when, absl::Status error) {
    if (end.fails_at.has_value()) return;
    end.fails_at = when;
    end.error = std::move(error);
    Schedule(end, end.read);
    Schedule(end, end.write);
  }

  // Like a kernel, wakes a writer only when it can write a good amount.
  bool IsWritable(const End& end) const {
    return end.buffered <= options_.buffer_bytes / 2;
  }

  // Returns the earliest time at which `operation` can finish, if it is known.
  std::optional<Instant> DueTime(const End& end,
                                 const Operation& operation) const {
    const bool reads = &operation == &end.read;
    if (operation.result.has_value() || (!reads && IsWritable(end))) {
      return now();
    }
    std::optional<Instant> due = operation.deadline;
    const auto consider = [&](Instant time) {
      due = std::min(due.value_or(time), time);
    };
    if (end.fails_at.has_value()) consider(*end.fails_at);
    if (reads && !end.input.empty()) consider(end.input.front().arrival);
    return due;
  }

  void Schedule(End& end, Operation& operation) {
    if (operation.done == nullptr) return;
    const std::optional<Instant> due = DueTime(end, operation);
    if (!due.has_value() ||
        (operation.event != 0 && operation.event_time <= *due))
      return;
    queue_.Cancel(operation.event);
    operation.event_time = *due;
    // The stream cancels this event before it releases the connection.
    operation.event = queue_.Schedule(
        *due, kWorldOwner, {EventKind::kStream, end.node, end.other->node},
        [this, &end, &operation] { Complete(end, operation); });
  }

  void Complete(End& end, Operation& operation) {
    const bool reads = &operation == &end.read;
    if (!operation.result.has_value() &&
        (reads || IsWritable(end) || HasFailed(end))) {
      operation.result = reads ? TryRead(end) : TryWrite(end);
    }
    if (!operation.result.has_value() && operation.deadline.has_value() &&
        *operation.deadline <= now()) {
      operation.result = absl::DeadlineExceededError("the stream timed out");
      Close(end);
    }
    operation.event = 0;
    if (!operation.result.has_value()) return Schedule(end, operation);
    const absl::StatusOr<size_t> result = *std::move(operation.result);
    Drop(operation)(result);
  }

  std::optional<absl::StatusOr<size_t>> TryRead(End& end) {
    if (HasFailed(end)) return end.error;
    if (end.input.empty() || end.input.front().arrival > now()) {
      return std::nullopt;
    }
    size_t available = 0;
    for (const Packet& packet : end.input) {
      if (packet.arrival > now() || available >= end.space.size()) break;
      available += packet.bytes.size() - packet.consumed;
    }
    if (available == 0) return absl::OutOfRangeError("end of stream");
    const size_t size = Split(std::min(available, end.space.size()));
    for (size_t filled = 0; filled < size;) {
      Packet& packet = end.input.front();
      const size_t copied = packet.bytes.copy(end.space.data() + filled,
                                              size - filled, packet.consumed);
      filled += copied;
      packet.consumed += copied;
      if (packet.consumed == packet.bytes.size()) end.input.pop_front();
    }
    end.other->buffered -= size;
    Schedule(*end.other, end.other->write);
    return size;
  }

  std::optional<absl::StatusOr<size_t>> TryWrite(End& end) {
    if (HasFailed(end)) return end.error;
    if (end.sent_fin) return absl::UnavailableError("broken pipe");
    if (end.buffered >= options_.buffer_bytes) return std::nullopt;
    size_t offered = 0;
    for (const absl::string_view piece : end.pieces) offered += piece.size();
    JACO_CHECK(offered > 0);
    const size_t size =
        Split(std::min(offered, options_.buffer_bytes - end.buffered));
    Packet packet;
    for (const absl::string_view piece : end.pieces) {
      packet.bytes.append(piece.data(),
                          std::min(piece.size(), size - packet.bytes.size()));
    }
    end.buffered += size;
    end.other->closed ? SendReset(*end.other) : Send(end, std::move(packet));
    return size;
  }

  // Favors cuts near both ends, where headers and delimiters are.
  size_t Split(size_t size) {
    constexpr size_t kEdgeBytes = 8;
    if (size == 1 || !prng_.Chance(options_.split_percent, 100)) return size;
    if (prng_.Chance(1, 2)) return prng_.Between(1, size);
    const size_t edge = prng_.Between(1, std::min(size - 1, kEdgeBytes));
    return prng_.Chance(1, 2) ? edge : size - edge;
  }

  EventQueue& queue_;
  const StreamOptions options_;
  Prng prng_;
  std::array<End, 2> ends_;
};

StreamHost::~StreamHost() {
  while (!streams_.empty()) streams_.begin()->second->Detach();
}

size_t StreamHost::abandoned() const {
  return static_cast<size_t>(std::ranges::count_if(
      streams_,
      [](const auto& entry) { return entry.second->end_.other->closed; }));
}

void StreamHost::ResetStreamsWith(NodeNumber peer) {
  for (const auto& [number, stream] : streams_) {
    if (stream->end_.other->node == peer) stream->Reset();
  }
}

StreamOptions StreamOptions::Draw(Prng& prng) {
  constexpr size_t kBufferBytes[] = {512, 4 << 10, 64 << 10, 1 << 20};
  constexpr uint32_t kSplitPercents[] = {0, 5, 20, 50};
  StreamOptions options;
  options.buffer_bytes = kBufferBytes[prng.Below(4)];
  options.split_percent = kSplitPercents[prng.Below(4)];
  options.delay = prng.Between(Microseconds(50), Microseconds(500));
  return options;
}

std::pair<std::unique_ptr<SimStream>, std::unique_ptr<SimStream>>
SimStream::Connect(StreamHost& a, StreamHost& b, StreamOptions options,
                   Prng prng) {
  const auto connection =
      std::make_shared<Connection>(a.queue_, std::move(options), prng);
  std::unique_ptr<SimStream> first(
      new SimStream(a, connection, connection->end(0)));
  std::unique_ptr<SimStream> second(
      new SimStream(b, connection, connection->end(1)));
  return {std::move(first), std::move(second)};
}

SimStream::SimStream(StreamHost& host, std::shared_ptr<Connection> connection,
                     End& end)
    : host_(&host),
      number_(++host.opened_),
      connection_(std::move(connection)),
      end_(end) {
  end_.node = host.node_;
  host.streams_[number_] = this;
}

SimStream::~SimStream() { Detach(); }

void SimStream::Detach() {
  if (host_ == nullptr) return;
  std::exchange(host_, nullptr)->streams_.erase(number_);
  const Done read = connection_->Drop(end_.read);
  const Done write = connection_->Drop(end_.write);
  connection_->Close(end_);
}

void SimStream::Read(absl::Span<char> space, Done done) {
  JACO_CHECK(!space.empty());
  if (host_ == nullptr) return;
  end_.space = space;
  connection_->Start(end_, end_.read, std::move(done));
}

void SimStream::Write(absl::Span<const absl::string_view> pieces, Done done) {
  if (host_ == nullptr) return;
  end_.pieces.assign(pieces.begin(), pieces.end());
  connection_->Start(end_, end_.write, std::move(done));
}

void SimStream::Close() { connection_->Close(end_); }

void SimStream::SetTimeout(Duration timeout) {
  end_.SetDeadline(connection_->now() + timeout);
}

void SimStream::ClearTimeout() { end_.SetDeadline(std::nullopt); }

void SimStream::Cancel() { connection_->Cancel(end_); }

bool SimStream::HasHungUp() {
  return connection_->HasFailed(end_) ||
         (!end_.input.empty() &&
          end_.input.back().kind == End::Packet::Kind::kFin &&
          end_.input.back().arrival <= connection_->now());
}

void SimStream::ShutDown(bool /*close_notify*/, env::Task done) {
  connection_->SendFin(end_);
  done();
}

void SimStream::Reset() { connection_->Reset(); }

}  // namespace jaco::sim
