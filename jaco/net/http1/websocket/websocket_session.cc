#include "jaco/net/http1/websocket/websocket_session.h"

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/net/http1/websocket/websocket_upgrade.h"

namespace jaco::net {
namespace {

// How long a client has to respond to a close frame. Closing the socket first
// could discard output that a slow client has yet to read.
constexpr Duration kLingerAfterSuccess = Seconds(600);
constexpr Duration kLingerAfterFailure = Seconds(5);
constexpr Duration kLingerAtShutdown = Milliseconds(200);

}  // namespace

WebSocketSession::WebSocketSession(std::shared_ptr<env::ClientStream> stream,
                                   env::Reactor* reactor, std::string response,
                                   env::Task on_end)
    : stream_(std::move(stream)),
      reactor_(reactor),
      ping_timer_(reactor->NewTimer()),
      end_timer_(reactor->NewTimer()),
      sending_(std::move(response)),
      on_end_(std::move(on_end)),
      last_heard_(reactor->Now()) {}

void WebSocketSession::Start() {
  stream_->ClearTimeout();
  ping_timer_->Set(kPingInterval,
                   [self = shared_from_this()] { self->Ping(); });
  AdvanceSoon();
}

void WebSocketSession::AwaitMessage(
    Duration timeout, absl::AnyInvocable<void(const std::string&)> take) {
  take_first_ = std::move(take);
  paused_ = false;
  EndAfter(timeout);
}

void WebSocketSession::Serve(std::unique_ptr<BodyStream> body) {
  if (closing_) return;
  body_ = std::move(body);
  paused_ = false;
  AdvanceSoon();
}

void WebSocketSession::Close(absl::string_view failure) {
  if (std::exchange(closing_, true)) return;
  if (!failure.empty()) codec_.Send(FailureMessage(failure));
  codec_.Close(failure);
  body_.reset();
  take_first_ = nullptr;
  paused_ = false;
  EndAfter(failure.empty() ? kLingerAfterSuccess : kLingerAfterFailure);
  AdvanceSoon();
}

void WebSocketSession::Finish() {
  Close("the server is stopping");
  EndAfter(kLingerAtShutdown);
}

void WebSocketSession::Stop() {
  on_end_ = nullptr;
  closing_ = true;
  ping_timer_->Cancel();
  end_timer_->Cancel();
  body_.reset();
}

void WebSocketSession::AdvanceSoon() {
  if (on_end_ == nullptr) return;
  reactor_->Post([self = shared_from_this()] { self->Advance(); });
}

void WebSocketSession::Advance() {
  if (on_end_ == nullptr) return;
  Deliver();
  if (codec_.input_ended()) Close("the client has closed the connection");
  Pull();
  Write();
  if (codec_.input_ended() && !writing_) return End();
  Read();
}

void WebSocketSession::Deliver() {
  while (!paused_) {
    const auto message = codec_.TakeMessage();
    if (!message) return;
    if (take_first_ != nullptr) {
      paused_ = true;
      end_timer_->Cancel();
      std::exchange(take_first_, nullptr)(*message);
    } else if (body_ != nullptr) {
      paused_ = !body_->Receive(*message, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) {
          self->paused_ = false;
          self->AdvanceSoon();
        }
      });
    }
  }
}

void WebSocketSession::Pull() {
  if (body_ == nullptr || !sending_.empty()) return;
  const auto message = body_->Next([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->AdvanceSoon();
  });
  if (!message) return Close(body_->Failure());
  if (!message->empty()) codec_.Send(*message);
}

// Also pauses for a client that sends pings and does not read the pongs.
void WebSocketSession::Read() {
  if (reading_ || paused_ || codec_.input_ended() ||
      codec_.output_bytes() > WebSocketCodec::kMessageBytesMax)
    return;
  reading_ = true;
  stream_->Read(
      absl::MakeSpan(space_),
      [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
        if (!size.ok() || self->on_end_ == nullptr) return self->End();
        self->reading_ = false;
        self->last_heard_ = self->reactor_->Now();
        self->codec_.Feed({self->space_.data(), *size});
        self->Advance();
      });
}

void WebSocketSession::Write() {
  if (sending_.empty()) sending_ = codec_.TakeOutput();
  if (writing_ || sending_.empty()) return;
  writing_ = true;
  stream_->Write({sending_}, [self = shared_from_this()](
                                 const absl::StatusOr<size_t>& size) {
    if (!size.ok()) return self->End();
    self->writing_ = false;
    self->sending_.erase(0, *size);
    self->Advance();
  });
}

// While reading is paused, a dead client shows as a failed write instead.
void WebSocketSession::Ping() {
  if (paused_) last_heard_ = reactor_->Now();
  if (reactor_->Now() - last_heard_ >= kSilenceMax) return End();
  ping_timer_->Set(kPingInterval,
                   [self = shared_from_this()] { self->Ping(); });
  if (body_ == nullptr) return;
  // A client that does not read must not keep a failed session's connection.
  if (const std::string failure = body_->Failure(); !failure.empty())
    return Close(failure);
  if (writing_) return;
  codec_.Ping();
  if (const std::string text = body_->Heartbeat(); !text.empty())
    codec_.Send(text);
  Write();
}

void WebSocketSession::EndAfter(Duration delay) {
  end_timer_->Set(delay, [self = shared_from_this()] { self->End(); });
}

void WebSocketSession::End() {
  if (on_end_ != nullptr) std::exchange(on_end_, nullptr)();
}

}  // namespace jaco::net
