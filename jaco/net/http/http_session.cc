#include "jaco/net/http/http_session.h"

#include <openssl/err.h>
#include <poll.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/error.hpp>
#include <boost/beast/http/write.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/route_table.h"
#include "jaco/net/api/streamed_body.h"
#include "jaco/net/http/http_messages.h"
#include "jaco/net/http/http_request_reader.h"
#include "jaco/net/http/http_stream.h"

namespace jaco::net {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

// When to ask again who was told that there is another archive.
constexpr int64_t kArchiveRetrySeconds = 5;
// How old a request may be that a client has sent before it heard of the end.
constexpr auto kRequestOnItsWay = std::chrono::milliseconds(100);

std::chrono::nanoseconds Chrono(Duration duration) {
  return std::chrono::nanoseconds(duration.nanoseconds());
}

// This reads nothing, so that a request which follows stays where it is.
bool HasHungUp(HttpStream& stream) {
  pollfd socket = {stream->socket().native_handle(), POLLRDHUP, 0};
  return poll(&socket, 1, /*timeout=*/0) > 0;
}

class Session final : public HttpSession,
                      public std::enable_shared_from_this<Session> {
 public:
  Session(HttpSocket socket, HttpSessionOwner* owner, HttpListener listener,
          absl::AnyInvocable<void(HttpSession*)> on_end)
      : options_(owner->options()),
        owner_(owner),
        listener_(std::move(listener)),
        on_end_(std::move(on_end)),
        stream_(std::move(socket), listener_.tls),
        reply_timer_(stream_.get_executor()),
        known_(listener_.authenticate == nullptr) {}

  void Start() override {
    Handshake([](Session& self) { self.AwaitRequest(); });
  }

  void Refuse(HttpResponse response) override {
    keep_alive_ = false;
    refusal_ = std::move(response);
    Handshake([](Session& self) { self.Write(std::move(self.refusal_)); });
  }

  bool idle() const override { return idle_; }
  bool known() const override { return known_; }
  const std::string& address() const override { return listener_.address; }

  void Finish() override {
    finishing_ = true;
    if (body_) return End();
    if (!AwaitsRequest()) {
      keep_alive_ = false;
      return;
    }
    reply_timer_.expires_after(kRequestOnItsWay);
    reply_timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error && self->owner_ && self->AwaitsRequest()) self->End();
    });
  }

  void Close() override {
    owner_ = nullptr;
    listener_.authenticate = nullptr;
    on_end_ = nullptr;
    reply_timer_.cancel();
    body_.reset();
    stream_->close();
    archive_place_.reset();
  }

 private:
  void Handshake(void (*next)(Session&)) {
    if (!stream_.secure()) return next(*this);
    stream_->expires_after(Chrono(options_.handshake_timeout));
    stream_.async_handshake(
        [self = shared_from_this(), next](error_code error) {
          ERR_clear_error();
          if (self->owner_ == nullptr) return;
          error ? self->OnNoHandshake(error) : next(*self);
        });
  }

  void OnNoHandshake(error_code error) {
    // Load balancers look whether somebody listens, and say nothing.
    if (!stream_.heard()) return End();
    const bool plain = stream_.GoesOnWithoutTls(error);
    owner_->OnTurnedAway(listener_.address,
                         plain ? "it does not use TLS" : error.message());
    if (!plain) return End();
    keep_alive_ = false;
    Write(ErrorResponse(MakeError(ErrorCode::kValidationFailed,
                                  "this port speaks HTTPS: use https://")));
  }

  void SetIdle(bool idle) {
    idle_ = idle;
    if (owner_ != nullptr) owner_->OnChanged(this);
  }
  void SetKnown(bool known) {
    known_ = known;
    if (owner_ != nullptr) owner_->OnChanged(this);
  }

  // After its last answer a connection is idle, too, and not kept.
  bool AwaitsRequest() const { return idle_ && keep_alive_; }

  // An idle connection may be long silent; one that has begun a request may
  // not. Pipelined bytes are in the buffer already.
  void AwaitRequest() {
    response_ = {};
    archive_place_.reset();
    head_only_ = false;
    reader_.Begin();
    if (reader_.buffer().size() > 0) return ReadHeader();
    if (finishing_) return End();
    SetIdle(true);
    stream_->expires_after(Chrono(options_.idle_timeout));
    stream_.async_read_some(
        reader_.Space(),
        [self = shared_from_this()](error_code error, size_t size) {
          if (self->owner_ == nullptr) return;
          if (error) return self->End();
          self->SetIdle(false);
          self->reader_.Commit(size);
          self->ReadHeader();
        });
  }

  void ReadHeader() {
    stream_->expires_after(Chrono(options_.header_timeout));
    Read(&HttpRequestReader::ParseHeader, &Session::OnHeader);
  }

  // Reads until `parse` is content, and goes on with `next`.
  void Read(error_code (HttpRequestReader::*parse)(), void (Session::*next)()) {
    const error_code parsed = (reader_.*parse)();
    if (!parsed) return (this->*next)();
    if (parsed != http::error::need_more) return OnReadError(parsed);
    stream_.async_read_some(reader_.Space(),
                            [self = shared_from_this(), parse, next](
                                error_code error, size_t size) {
                              if (self->owner_ == nullptr) return;
                              if (error) return self->OnReadError(error);
                              self->reader_.Commit(size);
                              self->Read(parse, next);
                            });
  }

  void OnHeader() {
    constexpr unsigned kHttp11 = 11;
    head_only_ = reader_.message().method() == http::verb::head;
    http10_ = reader_.message().version() < kHttp11;
    if (auto refusal = RefusalOfHeader(reader_.message())) {
      keep_alive_ = false;
      return Write(*std::move(refusal));
    }
    reader_.BodyIsHere() && !reader_.archive() ? OnWelcome() : CheckCaller();
  }

  // Strangers may not make us read bodies. Who asks is found out again when it
  // has been read: that may take long enough for a token to be revoked.
  void CheckCaller() {
    keep_alive_ = false;  // the body is unread
    Identify([](Session& self, absl::StatusOr<server::Caller> caller,
                int64_t wait_seconds) {
      const absl::Status may =
          caller.ok() ? self.MayCall(*caller) : caller.status();
      if (!may.ok()) return self.Deny(may, wait_seconds);
      if (self.reader_.archive() && !self.TakeArchivePlace()) return;
      self.StopWaiting();
      self.OnWelcome();
    });
  }

  absl::Status MayCall(const server::Caller& caller) const {
    const HttpRequest request = RequestOf(reader_.message());
    return reader_.routes().CheckRequest(request.method, request.target,
                                         caller);
  }

  // False: it was refused.
  bool TakeArchivePlace() {
    archive_place_ = owner_->TakeArchivePlace();
    if (archive_place_ != nullptr) return true;
    Deny(MakeError(ErrorCode::kRateLimited,
                   "another backup, snapshot or restore is in progress on this "
                   "server; retry when it has finished"),
         kArchiveRetrySeconds);
    return false;
  }

  // `limit`, unless an archive takes longer.
  std::chrono::nanoseconds TimeLimit(Duration limit) const {
    return Chrono(reader_.archive() ? options_.archive_timeout : limit);
  }

  void OnWelcome() {
    if (!reader_.ExpectBody(known_)) {
      keep_alive_ = false;
      return Write(Worded(BodyTooLarge(reader_.body_bytes_max())));
    }
    stream_->expires_after(TimeLimit(options_.request_timeout));
    if (!AwaitsContinue(reader_.message())) return ReadBody();
    static constexpr absl::string_view kContinue =
        "HTTP/1.1 100 Continue\r\n\r\n";
    asio::async_write(stream_, asio::buffer(kContinue.data(), kContinue.size()),
                      [self = shared_from_this()](error_code error, size_t) {
                        if (self->owner_ == nullptr) return;
                        if (error) return self->End();
                        self->ReadBody();
                      });
  }

  // Not at once: whoever calls may be in the midst of telling who asks.
  void ReadBody() {
    asio::post(stream_.get_executor(), [self = shared_from_this()] {
      if (self->owner_ == nullptr) return;
      self->Read(&HttpRequestReader::ParseBody, &Session::Dispatch);
    });
  }

  void OnReadError(error_code error) {
    if (error == boost::beast::error::timeout) {
      owner_->OnTurnedAway(listener_.address, "its request took too long");
    }
    if (!IsParseError(error)) return End();  // Gone, or too slow.
    keep_alive_ = false;
    if (error == http::error::body_limit) {
      return Write(Worded(BodyTooLarge(reader_.body_bytes_max())));
    }
    Write(ParseErrorResponse(error, options_.header_bytes_max,
                             reader_.body_bytes_max()));
  }

  void Dispatch() {
    keep_alive_ = reader_.message().keep_alive() && !finishing_;
    Identify([](Session& self, absl::StatusOr<server::Caller> caller,
                int64_t wait_seconds) {
      caller.ok() ? self.Handle(*caller)
                  : self.Deny(caller.status(), wait_seconds);
    });
  }

  // Tells `next` who asks, or why that is not known and how long to wait before
  // the next attempt. From now on a reply is awaited.
  using Identified = void (*)(Session&, absl::StatusOr<server::Caller>,
                              int64_t wait_seconds);
  void Identify(Identified next, Duration held = Duration()) {
    const uint64_t request = ++requests_;
    AwaitReply(request);
    if (listener_.authenticate == nullptr) {
      return next(*this, server::Caller::Local(), 0);
    }
    if (stream_.bootstrap_peer()) {
      SetKnown(true);
      return next(*this,
                  server::Caller{.identity = "bootstrap_key",
                                 .bootstrap_peer = true,
                                 .address = listener_.address},
                  0);
    }
    if (owner_->IsOpen(RequestOf(reader_.message()))) {
      return Welcome(next);
    }
    owner_->Identify(
        *listener_.authenticate, listener_.address, TokenOf(reader_.message()),
        reader_.IsLocalRead(),
        [weak = weak_from_this(), request, next, held](
            absl::StatusOr<server::Caller> caller, int64_t wait_seconds) {
          const auto self = weak.lock();
          if (self == nullptr || !self->Awaits(request)) return;
          if (self->Holds(caller.status(), held)) {
            return self->IdentifyLater(next, held);
          }
          self->SetKnown(caller.ok());
          if (caller.ok()) caller->address = self->listener_.address;
          next(*self, std::move(caller), wait_seconds);
        });
  }

  // Judging a token takes a leader, too.
  bool Holds(const absl::Status& status, Duration held) const {
    constexpr Duration kHoldMax = Seconds(5);
    if (status.ok() || CodeOf(status) != ErrorCode::kNoLeader) return false;
    const HttpRequest asked = RequestOf(reader_.message());
    return held < kHoldMax && !finishing_ &&
           reader_.routes().WaitsForLeader(asked.method, asked.target);
  }

  void IdentifyLater(Identified next, Duration held) {
    static constexpr Duration kPause = Milliseconds(50);
    reply_timer_.expires_after(Chrono(kPause));
    reply_timer_.async_wait([self = shared_from_this(), request = requests_,
                             next, held](error_code error) {
      if (!error && self->Awaits(request)) self->Identify(next, held + kPause);
    });
  }

  // Anybody may read. Those who have failed too often to prove something have
  // to wait with the next proof.
  void Welcome(Identified next) {
    SetKnown(false);
    const int64_t wait_seconds =
        reader_.IsLocalRead() ? 0 : owner_->WaitSeconds(listener_.address);
    if (wait_seconds > 0) {
      return next(
          *this,
          MakeError(ErrorCode::kRateLimited,
                    absl::StrCat("too many failures from ", listener_.address,
                                 "; wait ", wait_seconds, " s")),
          wait_seconds);
    }
    next(*this,
         server::Caller{.identity = "anonymous",
                        .anonymous = true,
                        .channel_binding = stream_.channel_binding(),
                        .address = listener_.address},
         0);
  }

  void AwaitReply(uint64_t request) {
    // The handler has its own limit: the stream's must not end the wait.
    stream_->expires_never();
    awaiting_reply_ = true;
    LimitReply(request);
  }

  void LimitReply(uint64_t request) {
    reply_timer_.expires_after(TimeLimit(options_.reply_timeout));
    reply_timer_.async_wait(
        [self = shared_from_this(), request](error_code error) {
          if (error) return;
          self->OnReply(request, self->Worded(MakeError(
                                     ErrorCode::kTimeout,
                                     "the server did not respond in time; the "
                                     "request may still take effect")));
        });
  }

  // Gives the handler `left` before its limit begins, and frees the place of a
  // client that goes meanwhile.
  void AllowWait(uint64_t request, Duration left) {
    if (left <= Duration()) return LimitReply(request);
    reply_timer_.expires_after(Chrono(options_.heartbeat_interval));
    reply_timer_.async_wait(
        [self = shared_from_this(), request, left](error_code error) {
          if (error || !self->Awaits(request)) return;
          if (HasHungUp(self->stream_)) return self->End();
          self->AllowWait(request, left - self->options_.heartbeat_interval);
        });
  }

  // As the API has it that the path belongs to.
  HttpResponse Worded(const absl::Status& status) const {
    const HttpRequest request = RequestOf(reader_.message());
    return reader_.routes().FormatRouteError(
        request.target, AskerOf(reader_.message()), status, request.method);
  }

  void Deny(const absl::Status& status, int64_t wait_seconds) {
    HttpResponse response = Worded(status);
    response.retry_after_seconds = wait_seconds;
    OnReply(requests_, std::move(response));
  }

  void Handle(const server::Caller& caller) {
    const HttpRequest asked = RequestOf(reader_.message());
    if (reader_.routes().MayWait(asked.method, asked.target)) {
      AllowWait(requests_, kRouteWaitMax);
    }
    owner_->Handle(
        this, asked, caller,
        [weak = weak_from_this(), request = requests_,
         anonymous = caller.anonymous](HttpResponse response) {
          if (const auto self = weak.lock()) {
            if (anonymous && response.status == 401 && self->Awaits(request)) {
              self->owner_->OnBadProof(self->listener_.address);
            }
            self->OnReply(request, std::move(response));
          }
        });
  }

  // A reply after the 504, or after the end, finds another number or no owner.
  bool Awaits(uint64_t request) const {
    return owner_ != nullptr && awaiting_reply_ && request == requests_;
  }

  void OnReply(uint64_t request, HttpResponse response) {
    if (!Awaits(request)) return;
    StopWaiting();
    Write(std::move(response));
  }

  void StopWaiting() {
    awaiting_reply_ = false;
    reply_timer_.cancel();
  }

  void Write(HttpResponse response) {
    SetIdle(false);
    owner_->OnAnswer(response.status);
    if (response.stream != nullptr) return WriteStream(std::move(response));
    response_ = EncodeResponse(std::move(response), Form());
    stream_->expires_after(TimeLimit(options_.write_timeout));
    http::async_write(stream_, response_,
                      [self = shared_from_this()](error_code error, size_t) {
                        if (self->owner_ == nullptr) return;
                        if (error) return self->End();
                        self->keep_alive_ ? self->AwaitRequest()
                                          : self->Linger();
                      });
  }

  WireForm Form() const {
    return {.keep_alive = keep_alive_,
            .head_only = head_only_,
            .http10 = http10_,
            .now = absl::Now()};
  }

  // ---- Answers that come piece by piece. The connection ends with them.

  void WriteStream(HttpResponse response) {
    keep_alive_ = false;
    body_.emplace(std::move(response.stream), /*chunked=*/!http10_);
    WireForm form = Form();
    form.streamed = true;
    std::string header = HeaderText(EncodeResponse(std::move(response), form));
    if (head_only_) {
      body_.reset();
    } else {
      WatchClient();
    }
    Send(std::move(header));
  }

  // A client that goes is noticed by reading; what it sends is kept.
  void WatchClient() {
    watching_ = reader_.buffer().size() < reader_.buffer().max_size();
    if (!watching_) return;
    stream_->expires_never();
    stream_.async_read_some(
        reader_.Space(),
        [self = shared_from_this()](error_code error, size_t size) {
          if (self->owner_ == nullptr) return;
          self->watching_ = false;
          if (!self->body_) return self->Linger();
          if (error) return self->End();
          self->reader_.Commit(size);
          self->WatchClient();
        });
  }

  void Send(std::string piece) {
    piece_ = std::move(piece);
    sending_ = true;
    reply_timer_.cancel();
    stream_->expires_after(TimeLimit(options_.write_timeout));
    asio::async_write(stream_, asio::buffer(piece_),
                      [self = shared_from_this()](error_code error, size_t) {
                        if (self->owner_ == nullptr) return;
                        if (error) return self->End();
                        self->sending_ = false;
                        self->SendMore(/*beat=*/false);
                      });
  }

  // Sends what there is now, or else waits for more. With `beat` it has waited
  // long enough to say that it is still there.
  void SendMore(bool beat) {
    if (sending_) return;
    if (!body_ || body_->ended()) return EndStream();
    std::string bytes = body_->Next([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self && self->owner_ && self->body_) self->SendMore(/*beat=*/false);
    });
    if (bytes.empty() && beat) bytes = body_->Heartbeat();
    if (!bytes.empty()) return Send(std::move(bytes));
    if (body_->ended()) return EndStream();
    reply_timer_.expires_after(Chrono(options_.heartbeat_interval));
    reply_timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error && self->owner_ && self->body_) self->SendMore(/*beat=*/true);
    });
  }

  void EndStream() {
    body_.reset();
    reply_timer_.cancel();
    // Its handler goes on.
    watching_ ? stream_->cancel() : Linger();
  }

  // ---- The end.

  // Closing a socket that has unread bytes resets it, and the client may lose
  // the answer that says why.
  void Linger() {
    SetIdle(true);
    response_ = {};
    archive_place_.reset();
    reader_.End();
    stream_->expires_after(Chrono(options_.linger_timeout));
    if (!stream_.secure()) return ShutDown();
    // Says that the answer is whole; then goes on as without TLS, because what
    // the client still sends need not be understood.
    stream_.async_shutdown([self = shared_from_this()](error_code) {
      ERR_clear_error();
      if (self->owner_ != nullptr) self->ShutDown();
    });
  }

  void ShutDown() {
    error_code ignored;
    stream_->socket().shutdown(asio::socket_base::shutdown_send, ignored);
    Drain();
  }

  void Drain() {
    constexpr size_t kDrainBytes = 64 << 10;
    reader_.buffer().clear();
    reader_.buffer().max_size(kDrainBytes);
    stream_.async_read_raw(
        reader_.buffer().prepare(kDrainBytes),
        [self = shared_from_this()](error_code error, size_t) {
          if (self->owner_ == nullptr) return;
          error ? self->End() : self->Drain();
        });
  }

  void End() {
    auto on_end = std::move(on_end_);
    Close();
    on_end(this);
  }

  const HttpServerOptions options_;
  HttpSessionOwner* owner_;  // nullptr once closed
  HttpListener listener_;
  absl::AnyInvocable<void(HttpSession*)> on_end_;
  HttpStream stream_;
  asio::steady_timer reply_timer_;
  HttpRequestReader reader_{options_};
  HttpWireResponse response_;
  HttpResponse refusal_;
  std::optional<StreamedBody> body_;     // while it is being sent
  std::string piece_;                    // of it, on its way
  std::shared_ptr<void> archive_place_;  // while an archive takes room here
  uint64_t requests_ = 0;
  bool idle_ = false;
  bool known_;
  bool awaiting_reply_ = false;
  bool keep_alive_ = true;
  bool finishing_ = false;
  bool head_only_ = false;
  bool http10_ = false;
  bool sending_ = false;   // a piece
  bool watching_ = false;  // whether the client goes
};

}  // namespace

std::shared_ptr<HttpSession> MakeHttpSession(
    HttpSocket socket, HttpSessionOwner* owner, HttpListener listener,
    absl::AnyInvocable<void(HttpSession*)> on_end) {
  return std::make_shared<Session>(std::move(socket), owner,
                                   std::move(listener), std::move(on_end));
}

}  // namespace jaco::net
