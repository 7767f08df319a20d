#include "jaco/net/peer_protocol/peer_outgoing.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/rare.h"

namespace jaco::net {
namespace {

// One write: enough for a burst, little enough that a slow peer's batch does
// not pin much memory on top of its queue.
constexpr size_t kBatchBytes = 1 << 20;
// Below this a copy is cheaper than a buffer of its own in the system call.
constexpr size_t kCopyBytesMax = 16 << 10;
// Until a connection that could not be replaced is tried again: what a clock
// does not allow yet, it does in minutes.
constexpr Duration kRenewPause = Seconds(60);
// A connection that lasted this long was a good one.
constexpr Duration kGoodLink = Seconds(1);
// However much a peer encourages: two peers that refuse each other must not
// dial in a tight loop.
constexpr Duration kDialPause = Milliseconds(100);

// Removes the first `bytes` from `pieces`, and any empty pieces that follow.
void ConsumePieces(size_t bytes, std::vector<absl::string_view>& pieces) {
  auto rest = pieces.begin();
  for (; rest != pieces.end() && rest->size() <= bytes; ++rest) {
    bytes -= rest->size();
  }
  JACO_CHECK(rest != pieces.end() || bytes == 0);
  if (bytes > 0) rest->remove_prefix(bytes);
  pieces.erase(pieces.begin(), rest);
}

}  // namespace

PeerOutgoing::PeerOutgoing(env::Reactor& reactor, PeerDialer& dialer,
                           env::PeerAddress address,
                           const PeerTransportOptions& options, Prng prng,
                           Logger* logger, Callbacks callbacks)
    : reactor_(reactor),
      dialer_(dialer),
      address_(std::move(address)),
      options_(options),
      prng_(prng),
      logger_(logger),
      callbacks_(std::move(callbacks)),
      timer_(reactor.NewTimer()),
      renew_timer_(reactor.NewTimer()),
      backoff_(options.backoff_min) {}

void PeerOutgoing::Send(env::FramePtr frame) {
  if (queue_.size() >= options_.queue_frames_max ||
      queue_bytes_ + frame->size() > options_.queue_bytes_max) {
    JACO_RARE("peer: a full queue drops a frame");
    return callbacks_.dropped(1);
  }
  queue_bytes_ += frame->size();
  queue_.push_back(std::move(frame));
  ScheduleFlush();
}

// Later in this turn of the loop, so that everything which the turn sends
// leaves in one write.
void PeerOutgoing::ScheduleFlush() {
  if (flush_scheduled_) return;
  flush_scheduled_ = true;
  reactor_.Post([self = shared_from_this()] {
    self->flush_scheduled_ = false;
    self->Flush();
  });
}

void PeerOutgoing::Flush() {
  if (closed_ || queue_.empty()) return;
  if (link_ != nullptr) {
    if (link_->connected && !link_->writing) WriteQueued(link_);
    return;
  }
  const Instant now = reactor_.Now();
  if (now < not_before_) return WaitToDial(not_before_ - now);
  Dial();
}

void PeerOutgoing::WaitToDial(Duration wait) {
  if (waiting_) return;
  waiting_ = true;
  timer_->Set(wait, [self = shared_from_this()] {
    self->waiting_ = false;
    self->Flush();
  });
}

void PeerOutgoing::Encourage() {
  not_before_ = std::min(not_before_, last_dial_ + kDialPause);
  if (!waiting_) return;
  JACO_RARE("peer: a hello cuts the backoff short");
  waiting_ = false;
  timer_->Cancel();
  Flush();
}

void PeerOutgoing::Renew() {
  if (closed_ || link_ == nullptr) return;
  renew_timer_->Cancel();
  if (link_->writing) {
    JACO_RARE("peer: credentials change during a write");
  }
  const LinkPtr link = std::exchange(link_, nullptr);
  if (link->connected) {
    CloseReplaced();
    replaced_ = link;
  } else {
    // Keeps the replaced connection, or the peer would think that we are down.
    link->stream->Close();
  }
  Dial();
}

// The one before goes on where the new one was not to be had, if we would still
// take its peer for what it is: servers whose clocks differ may refuse each
// other's new certificates, and are no less themselves.
bool PeerOutgoing::GoOnWithReplaced(absl::string_view reason) {
  if (replaced_ == nullptr || !dialer_.ready() ||
      !replaced_->stream->CheckPeer().ok()) {
    return false;
  }
  if (logger_->Enabled(LogLevel::kInfo)) {
    logger_->Write(LogLevel::kInfo, "net",
                   absl::StrCat("cannot open a new connection to ",
                                callbacks_.name(), " at ", address_.host_port,
                                ": ", reason, "; keeping the old connection"));
  }
  JACO_RARE("peer: the old connection outlives its replacement");
  link_->stream->Close();
  link_ = std::exchange(replaced_, nullptr);
  timer_->Cancel();
  renew_timer_->Set(kRenewPause,
                    [self = shared_from_this()] { self->Renew(); });
  ScheduleFlush();
  return true;
}

void PeerOutgoing::CloseReplaced() {
  if (replaced_ != nullptr) replaced_->stream->Close();
  replaced_ = nullptr;
}

PeerOutgoing::LinkPtr PeerOutgoing::NewLink() {
  link_ = std::make_shared<Link>();
  link_->stream = dialer_.NewLink();
  // A send can overtake the backoff's timer, which this one replaces.
  waiting_ = false;
  timer_->Set(options_.connect_timeout,
              [self = shared_from_this(), link = link_] {
                if (link->connected) return;
                self->OnEnd(link, "no response", /*evidence=*/false);
              });
  return link_;
}

void PeerOutgoing::Dial() {
  last_dial_ = reactor_.Now();
  const LinkPtr link = NewLink();
  if (!dialer_.ready()) {
    return OnEnd(link, "this server has no certificate yet", false);
  }
  const auto target = ParseHostPort(address_.host_port);
  if (!target.ok()) {
    return OnEnd(link, std::string(target.status().message()), false);
  }
  dialer_.Resolve(*target, [self = shared_from_this(),
                            link](const absl::StatusOr<PeerEndpoints>& found) {
    if (self->link_ != link) return;
    if (!found.ok()) {
      return self->OnEnd(link, found.status().message(), false);
    }
    link->others = *found;
    self->TryNextAddress(*link);
  });
}

// One name may lead to several servers, of which one is the peer.
bool PeerOutgoing::TryNextAddress(Link& failed) {
  if (closed_ || failed.connected || failed.others.empty()) return false;
  PeerEndpoints others = std::move(failed.others);
  const HostPort to = others.front();
  others.pop_front();
  failed.stream->Close();
  const LinkPtr next = NewLink();
  next->others = std::move(others);
  Connect(next, to);
  return true;
}

void PeerOutgoing::Connect(const LinkPtr& link, const HostPort& to) {
  link->stream->Connect(
      to, [self = shared_from_this(), link](const absl::Status& status) {
        if (self->link_ != link) return;
        if (!status.ok()) return self->OnError(link, status);
        self->Handshake(link);
      });
}

void PeerOutgoing::Handshake(const LinkPtr& link) {
  link->stream->AskFor(EncodeStart(callbacks_.self()));
  link->stream->Handshake(
      PeerLink::Side::kDialled,
      [self = shared_from_this(), link](const absl::Status& status) {
        if (self->link_ == link) self->OnHandshake(link, status);
      });
}

// What listens at the address need not be the peer that we mean.
void PeerOutgoing::OnHandshake(const LinkPtr& link,
                               const absl::Status& status) {
  if (!status.ok()) {
    OnEnd(link, std::string(status.message()), false);
    const bool stranger = CodeOf(status) == ErrorCode::kPeerUntrusted;
    if (stranger && !closed_) callbacks_.stranger();
    return;
  }
  const env::NodeNames* const peer = link->stream->peer();
  if (peer != nullptr && peer->node_id != address_.id) {
    return OnEnd(link,
                 absl::StrCat("its certificate belongs to ", peer->node_name,
                              ", ", peer->node_id),
                 false);
  }
  const absl::Status in_time = link->stream->CheckTime();
  if (!in_time.ok() && !callbacks_.is_member()) {
    return OnEnd(link, std::string(in_time.message()), false);
  }
  OnConnected(link);
}

void PeerOutgoing::OnConnected(const LinkPtr& link) {
  timer_->Cancel();
  link->connected = true;
  link->connected_at = reactor_.Now();
  link->staging = EncodeHello(callbacks_.self());
  if (logger_->Enabled(LogLevel::kDebug)) {
    logger_->Write(LogLevel::kDebug, "net",
                   absl::StrCat("connected to ", callbacks_.name(), " at ",
                                address_.host_port));
  }
  WatchForEnd(link);
  WriteQueued(link);
}

// The only way to learn at once that the peer's process has gone.
void PeerOutgoing::WatchForEnd(const LinkPtr& link) {
  link->stream->Read(
      absl::MakeSpan(link->last_word),
      [self = shared_from_this(), link](const absl::StatusOr<size_t>& size) {
        if (self->replaced_ == link) self->CloseReplaced();
        if (self->link_ != link) return;
        if (!size.ok()) return self->OnError(link, size.status());
        self->OnLastWord(link, {link->last_word.data(), *size});
      });
}

void PeerOutgoing::OnLastWord(const LinkPtr& link, absl::string_view text) {
  if (!absl::ConsumePrefix(&text, kRefusal)) {
    return OnEnd(link, "it sent unexpected data", false);
  }
  OnEnd(link, text, false);
  if (!closed_) callbacks_.refused(text);
}

void PeerOutgoing::TakeBatch(Link& link) {
  size_t bytes = 0;
  while (!queue_.empty() && bytes < kBatchBytes) {
    const env::FramePtr frame = std::move(queue_.front());
    queue_.pop_front();
    bytes += frame->size();
    AppendFrameHeader(frame->size(), &link.staging);
    if (frame->size() <= kCopyBytesMax) {
      link.staging.append(*frame);
    } else {
      link.cuts.push_back(link.staging.size());
      link.large.push_back(frame);
    }
  }
  queue_bytes_ -= bytes;
  JACO_CHECK(!queue_.empty() || queue_bytes_ == 0);
}

void PeerOutgoing::SampleRoundTrip(Link& link) {
  const Instant now = reactor_.Now();
  if (now < next_sample_) return;
  next_sample_ = now + Seconds(1);
  const std::optional<Duration> round_trip = link.stream->RoundTrip();
  if (round_trip.has_value()) callbacks_.round_trip(*round_trip);
}

void PeerOutgoing::WriteQueued(const LinkPtr& link) {
  JACO_CHECK(link->connected && !link->writing);
  SampleRoundTrip(*link);
  TakeBatch(*link);
  const absl::string_view staging = link->staging;
  size_t begin = 0;
  for (size_t i = 0; i < link->cuts.size(); ++i) {
    const size_t end = link->cuts[i];
    link->unwritten.push_back(staging.substr(begin, end - begin));
    link->unwritten.emplace_back(*link->large[i]);
    begin = end;
  }
  if (begin < staging.size()) link->unwritten.push_back(staging.substr(begin));
  link->writing = true;
  WriteRest(link);
}

// A link that is being replaced still finishes its batch.
void PeerOutgoing::WriteRest(const LinkPtr& link) {
  struct Batch {
    std::shared_ptr<PeerOutgoing> owner;
    LinkPtr link;
  };
  // A write may take only a part. The callback passes its state on, so that
  // a batch needs only one allocation.
  struct OnPartWritten {
    void operator()(const absl::StatusOr<size_t>& size) {
      Link& to = *batch->link;
      if (size.ok()) ConsumePieces(*size, to.unwritten);
      if (!size.ok() || to.unwritten.empty()) {
        return batch->owner->OnWritten(batch->link, size.status());
      }
      to.stream->Write(to.unwritten, OnPartWritten{std::move(batch)});
    }
    std::unique_ptr<Batch> batch;
  };
  link->stream->Write(
      link->unwritten,
      OnPartWritten{std::make_unique<Batch>(Batch{shared_from_this(), link})});
}

void PeerOutgoing::OnWritten(const LinkPtr& link, const absl::Status& status) {
  link->writing = false;
  link->unwritten.clear();
  link->staging.clear();
  link->large.clear();
  link->cuts.clear();
  if (link_ != link) return;
  if (!status.ok()) return OnError(link, status);
  Flush();
}

void PeerOutgoing::OnError(const LinkPtr& link, const absl::Status& error) {
  OnEnd(link, error.message(), IsPeerGone(error));
}

void PeerOutgoing::OnEnd(const LinkPtr& link, absl::string_view reason,
                         bool evidence) {
  if (link_ != link || TryNextAddress(*link) || GoOnWithReplaced(reason)) {
    return;
  }
  const Instant now = reactor_.Now();
  if (link->connected && now - link->connected_at >= kGoodLink) {
    backoff_ = options_.backoff_min;
    reported_ = false;
  }
  not_before_ = now + prng_.Between(backoff_ / 2, backoff_);
  backoff_ = std::min(backoff_ * 2, options_.backoff_max);
  // Once an outage: a dead peer must not fill the log.
  const LogLevel level = reported_ ? LogLevel::kDebug : LogLevel::kInfo;
  if (logger_->Enabled(level)) {
    logger_->Write(level, "net",
                   absl::StrCat("lost ", callbacks_.name(), " at ",
                                address_.host_port, ": ", reason));
  }
  if (link->writing) {
    JACO_RARE("peer: a connection ends during a write");
  }
  reported_ = true;
  link->stream->Close();
  link_ = nullptr;
  CloseReplaced();
  timer_->Cancel();
  renew_timer_->Cancel();
  callbacks_.dropped(queue_.size());
  queue_.clear();
  queue_bytes_ = 0;
  if (evidence) callbacks_.down();
}

void PeerOutgoing::Close() {
  closed_ = true;
  timer_->Cancel();
  renew_timer_->Cancel();
  if (link_ != nullptr) link_->stream->Close();
  link_ = nullptr;
  CloseReplaced();
  queue_.clear();
  // They may own what this object's owner is about to destroy.
  callbacks_ = {};
}

}  // namespace jaco::net
