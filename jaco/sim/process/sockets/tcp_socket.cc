#include "jaco/sim/process/sockets/tcp_socket.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

constexpr size_t kSegmentBytesMax = 65536;
// Linux's defaults.
constexpr size_t kTcpBacklogMax = 4096;
constexpr Duration kFirstRetryDelay = Milliseconds(200);
constexpr Duration kFirstSynRetryDelay = Seconds(1);
constexpr Duration kRetryDelayMax = Seconds(120);
constexpr Duration kConnectTimeMax = Seconds(127);
constexpr Duration kRetransmitTimeMax = Seconds(924);

constexpr absl::string_view kSegmentNames[] = {"syn", "synack", "data",
                                               "fin", "reset",  "keepalive"};

}  // namespace

void TcpSocket::SetTimeouts(const Timeouts& timeouts) {
  timeouts_ = timeouts;
  ScheduleProbe();
}

int TcpSocket::Listen() {
  if (state_ != State::kIdle && state_ != State::kListening) return EINVAL;
  if (const int error = EnsureBound()) return error;
  state_ = State::kListening;
  return 0;
}

int TcpSocket::Connect(const SocketAddress& to) {
  JACO_CHECK(state_ == State::kIdle);
  peer_node_ = IpNetwork::NodeAt(node_, to.ip);
  if (peer_node_ == kWorld) return ENETUNREACH;
  if (const int error = EnsureBound()) return error;
  local_ = SourceFor(to);
  remote_ = {to.ip == 0 ? kLoopbackIp : to.ip, to.port};
  state_ = State::kConnecting;
  Queue({Kind::kSyn});
  ScheduleProbe();
  return 0;
}

std::shared_ptr<TcpSocket> TcpSocket::Accept() {
  std::shared_ptr<TcpSocket> socket = std::move(backlog_.front());
  backlog_.pop_front();
  return socket;
}

size_t TcpSocket::send_space() const {
  if (state_ != State::kConnected || shut_down_) return 0;
  return kWindowBytes - std::min(outstanding_, kWindowBytes);
}

void TcpSocket::Send(absl::string_view bytes) {
  outstanding_ += bytes.size();
  while (!bytes.empty()) {
    if (unsent_.empty() || unsent_.back().kind != Kind::kData ||
        unsent_.back().data.size() == kSegmentBytesMax) {
      unsent_.push_back({Kind::kData});
    }
    std::string& data = unsent_.back().data;
    const size_t size = std::min(bytes.size(), kSegmentBytesMax - data.size());
    data.append(bytes.data(), size);
    bytes.remove_prefix(size);
  }
  Transmit();
  if (outstanding_ >= kWindowBytes && !waiting_since_.has_value())
    ScheduleProbe();
}

void TcpSocket::ShutDown() {
  if (state_ != State::kConnected || std::exchange(shut_down_, true)) return;
  Queue({Kind::kFin});
}

void TcpSocket::Consume(size_t bytes) {
  consumed_ += bytes;
  if (consumed_ * 2 >= received_.size()) {
    received_.erase(0, std::exchange(consumed_, 0));
  }
  const std::shared_ptr<TcpSocket> peer = peer_.lock();
  if (peer == nullptr) return;
  const bool was_full = peer->outstanding_ >= kWindowBytes;
  peer->outstanding_ -= bytes;
  if (!was_full || bytes == 0) return;
  peer->ScheduleProbe();
  peer->Notify();
}

void TcpSocket::StopListening() {
  for (const auto& socket : std::exchange(backlog_, {})) socket->Close(true);
  state_ = State::kIdle;
}

void TcpSocket::Close(bool abort) {
  const std::shared_ptr<TcpSocket> self = Self();
  SetObserver(nullptr);
  if (removed_) return;
  for (const auto& socket : std::exchange(backlog_, {})) socket->Close(true);
  ReleasePort();
  const State state = std::exchange(state_, State::kClosed);
  network_.queue_.Cancel(probe_);
  if (state != State::kConnected || abort || !received().empty()) {
    unsent_.clear();
    if (state == State::kConnected) unsent_.push_back({Kind::kReset});
  } else if (!shut_down_) {
    unsent_.push_back({Kind::kFin});
  }
  Transmit();
}

void TcpSocket::OnLinkReset(NodeNumber peer) {
  if (peer != peer_node_ || state_ != State::kConnected) return;
  Break(ECONNRESET);
  const std::shared_ptr<TcpSocket> other = peer_.lock();
  if (other != nullptr && !other->removed_) other->Break(ECONNRESET);
}

void TcpSocket::Queue(Segment segment) {
  unsent_.push_back(std::move(segment));
  Transmit();
}

void TcpSocket::Transmit() {
  if (removed_) return;
  for (; !unsent_.empty() && retry_ == 0; unsent_.pop_front()) {
    const auto segment = std::make_shared<Segment>(std::move(unsent_.front()));
    const IpNetwork::Packet packet{
        node_, peer_node_, remote_->port,
        kSegmentNames[static_cast<size_t>(segment->kind)], segment->data};
    const std::optional<Instant> arrival = network_.Route(packet);
    if (!arrival.has_value()) {
      unsent_.front() = std::move(*segment);
      return OnLost();
    }
    lost_since_.reset();
    last_arrival_ = std::max(last_arrival_, *arrival);
    network_.Deliver(packet, last_arrival_,
                     [self = Self(), segment] { self->OnArrival(*segment); });
  }
  if (state_ == State::kClosed && unsent_.empty()) network_.Remove(*this);
}

void TcpSocket::OnLost() {
  const Instant now = network_.queue_.now();
  const Kind kind = unsent_.front().kind;
  if (!lost_since_.has_value()) {
    lost_since_ = now;
    retry_delay_ = kind == Kind::kSyn ? kFirstSynRetryDelay : kFirstRetryDelay;
  } else {
    retry_delay_ = std::min(retry_delay_ * 2, kRetryDelayMax);
  }
  const Duration left = *lost_since_ + TimeToGiveUp() - now;
  if (left <= Duration()) return Break(ETIMEDOUT);
  retry_ = network_.After(std::min(retry_delay_, left), node_, [self = Self()] {
    self->retry_ = 0;
    self->Transmit();
  });
}

Duration TcpSocket::TimeToGiveUp() const {
  if (timeouts_.unacknowledged > Duration()) return timeouts_.unacknowledged;
  if (state_ == State::kConnecting) return kConnectTimeMax;
  if (timeouts_.keep_alive && !waiting_since_.has_value() && !unsent_.empty() &&
      unsent_.back().kind == Kind::kProbe) {
    return timeouts_.keep_alive_interval * timeouts_.keep_alive_probes;
  }
  return kRetransmitTimeMax;
}

// A socket that waits for its peer must find out if the peer has vanished.
void TcpSocket::ScheduleProbe() {
  network_.queue_.Cancel(probe_);
  if (removed_) return;
  const Instant now = network_.queue_.now();
  const bool is_connecting = state_ == State::kConnecting;
  if (!is_connecting && state_ != State::kConnected) return;
  Duration delay = timeouts_.keep_alive_idle;
  if (is_connecting || outstanding_ >= kWindowBytes) {
    if (!waiting_since_.has_value()) waiting_since_ = now;
    const Duration waited = now - *waiting_since_;
    delay = std::clamp(waited,
                       is_connecting ? kFirstSynRetryDelay : kFirstRetryDelay,
                       kRetryDelayMax);
    if (is_connecting || timeouts_.unacknowledged > Duration()) {
      if (waited >= TimeToGiveUp()) return Break(ETIMEDOUT);
      delay = std::min(delay, TimeToGiveUp() - waited);
    }
  } else {
    waiting_since_.reset();
    if (!timeouts_.keep_alive) return;
  }
  probe_ = network_.After(delay, node_, [self = Self()] {
    self->Probe();
    self->ScheduleProbe();
  });
}

void TcpSocket::Probe() {
  if (!unsent_.empty()) return;
  if (state_ == State::kConnected) return Queue({Kind::kProbe});
  const std::shared_ptr<TcpSocket> peer = peer_.lock();
  if (peer == nullptr || peer->removed_) Queue({Kind::kSyn});
}

void TcpSocket::OnArrival(const Segment& segment) {
  const std::shared_ptr<TcpSocket> peer = peer_.lock();
  const bool is_open = peer != nullptr && !peer->removed_ &&
                       peer->state_ != State::kClosed &&
                       peer->state_ != State::kBroken;
  if (is_open) return peer->Receive(segment);
  if (segment.kind == Kind::kSyn && state_ != State::kConnecting) return;
  if (segment.kind == Kind::kReset || segment.kind == Kind::kFin) return;
  // A closed socket may still be sending, and acknowledges probes.
  if (segment.kind == Kind::kProbe && peer != nullptr && !peer->removed_)
    return;
  if (!network_.hosts_[peer_node_].powered) {
    // The segment is not acknowledged. Repeating it brings a reset once the
    // node is back, so its data is not needed.
    if (unsent_.empty() && state_ != State::kBroken) {
      Queue({segment.kind == Kind::kSyn ? Kind::kSyn : Kind::kData});
    }
    return;
  }
  if (segment.kind == Kind::kSyn) return OnSynArrival();
  OpenCounterpart()->Close(/*abort=*/true);
}

void TcpSocket::OnSynArrival() {
  auto* const listener = static_cast<TcpSocket*>(
      network_.Find(peer_node_, Protocol::kTcp, *remote_));
  const std::shared_ptr<TcpSocket> accepted = OpenCounterpart();
  if (listener == nullptr || listener->backlog() == kTcpBacklogMax) {
    return accepted->Close(/*abort=*/true);
  }
  peer_ = accepted;
  accepted->SetTimeouts(listener->timeouts_);
  accepted->Queue({Kind::kSynAck});
  listener->backlog_.push_back(accepted);
  listener->Notify();
}

std::shared_ptr<TcpSocket> TcpSocket::OpenCounterpart() {
  auto other = network_.Open<TcpSocket>(peer_node_);
  other->state_ = State::kConnected;
  other->local_ = *remote_;
  other->remote_ = local_;
  other->peer_node_ = node_;
  other->peer_ = Self();
  return other;
}

void TcpSocket::Receive(const Segment& segment) {
  switch (segment.kind) {
    case Kind::kSynAck:
      state_ = State::kConnected;
      ScheduleProbe();
      break;
    case Kind::kData:
      received_ += segment.data;
      break;
    case Kind::kFin:
      at_end_ = true;
      break;
    case Kind::kReset:
      if (state_ == State::kConnecting) return Break(ECONNREFUSED);
      return Break(at_end_ ? EPIPE : ECONNRESET);
    default:
      return;
  }
  Notify();
}

void TcpSocket::Break(int error) {
  const std::shared_ptr<TcpSocket> self = Self();
  unsent_.clear();
  network_.queue_.Cancel(std::exchange(retry_, 0));
  network_.queue_.Cancel(probe_);
  if (state_ == State::kClosed) return network_.Remove(*this);
  state_ = State::kBroken;
  error_ = error;
  network_.Remove(*this);
  Notify();
}

}  // namespace jaco::sim
