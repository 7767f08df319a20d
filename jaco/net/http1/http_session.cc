#include "jaco/net/http1/http_session.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/route_table.h"
#include "jaco/net/http1/cross_site.h"
#include "jaco/net/http1/http_connection.h"
#include "jaco/net/http1/http_messages.h"
#include "jaco/net/http1/region_requests.h"
#include "jaco/net/http1/websocket/websocket_session.h"
#include "jaco/net/http1/websocket/websocket_upgrade.h"

namespace jaco::net {
namespace {

// How old a request may be that a client has sent before it heard of the end.
constexpr Duration kRequestOnItsWay = Milliseconds(100);

using DiscardBuffer = std::array<char, 64 << 10>;

class Session final : public HttpSession,
                      public std::enable_shared_from_this<Session> {
 public:
  Session(std::unique_ptr<env::ClientStream> stream, env::Reactor* reactor,
          HttpSessionOwner* owner, HttpListener listener,
          absl::AnyInvocable<void(HttpSession*)> on_end)
      : options_(owner->options()),
        owner_(owner),
        listener_(std::move(listener)),
        on_end_(std::move(on_end)),
        stream_(std::move(stream)),
        reactor_(reactor),
        reply_timer_(reactor->NewTimer()),
        request_share_(owner->request_memory(), [this] { OnMemoryChanged(); }),
        known_(listener_.authenticate == nullptr) {}

  void Start() override {
    Handshake([](Session& self) { self.AwaitRequest(); });
  }

  void Refuse(HttpResponse response) override {
    refusal_ = std::move(response);
    Handshake([](Session& self) { self.Write(std::move(self.refusal_)); });
  }

  bool idle() const override { return idle_; }
  bool known() const override { return known_; }
  const std::string& address() const override { return listener_.address; }

  void Finish() override {
    if (awaiting_reply_) {
      JACO_RARE("http: shutdown during a request");
    }
    finishing_ = true;
    if (websocket_ != nullptr) return websocket_->Finish();
    if (streaming_) return End();
    http_.CloseAfterResponse();
    if (!AwaitsRequest()) return;
    reply_timer_->Set(kRequestOnItsWay, [self = shared_from_this()] {
      if (self->owner_ && self->AwaitsRequest()) self->End();
    });
  }

  void Close() override {
    request_share_.Release();
    if (owner_ != nullptr && sending_.has_value())
      owner_->OnUnsent(sending_->size(), 0);
    owner_ = nullptr;
    on_end_ = nullptr;
    reply_timer_->Cancel();
    body_.reset();
    forwarded_.reset();
    streaming_ = false;
    if (websocket_ != nullptr) websocket_->Stop();
    if (!is_link_) stream_->Close();
    archive_place_.reset();
  }

 private:
  void Handshake(void (*next)(Session&)) {
    if (!stream_->secure()) return next(*this);
    stream_->SetTimeout(options_.handshake_timeout);
    stream_->Handshake(
        [self = shared_from_this(), next](const absl::Status& status) {
          if (self->owner_ == nullptr) return;
          status.ok() ? next(*self) : self->OnNoHandshake(status);
        });
  }

  void OnNoHandshake(const absl::Status& error) {
    // Load balancers look whether somebody listens, and say nothing.
    if (absl::IsOutOfRange(error)) return End();
    owner_->OnTurnedAway(listener_.address, error.message());
    if (stream_->secure()) return End();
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
  bool AwaitsRequest() const { return idle_ && !http_.closed(); }

  // ---- Requests.

  // Reads once, and passes the result to `next` unless the session is closed.
  // `next` has no captures, so that the callback needs no allocation.
  template <typename Next>
  void Receive(Next /*next*/) {
    stream_->Read(http_.InputSpace(), [self = shared_from_this()](
                                          const absl::StatusOr<size_t>& size) {
      if (self->owner_ == nullptr) return;
      if (size.ok()) self->http_.CommitInput(*size);
      Next()(*self, size.status());
    });
  }

  // Applies the long idle timeout until the first byte of a request arrives.
  void AwaitRequest() {
    if (http_.has_unparsed_input()) return ReadHeader();
    if (finishing_) return End();
    SetIdle(true);
    stream_->SetTimeout(options_.idle_timeout);
    Receive([](Session& self, const absl::Status& status) {
      if (!status.ok()) return self.End();
      self.SetIdle(false);
      self.ReadHeader();
    });
  }

  void ReadHeader() {
    stream_->SetTimeout(options_.header_timeout);
    Read();
  }

  // Reads until the connection has an event, and handles it.
  void Read() {
    using Event = HttpConnection::Event;
    const Event event = http_.Poll();
    if (event != Event::kNeedInput) request_share_.Release();
    if (event == Event::kHeader) return OnHeader();
    if (event == Event::kRequest) return OnRequest();
    if (event == Event::kError) return Reject(http_.error());
    JACO_CHECK(event == Event::kNeedInput);
    ReceiveWithinMemory();
  }

  void ReceiveWithinMemory() {
    using Verdict = RequestMemory::Verdict;
    const Verdict verdict = request_share_.Decide(
        archive_ ? 0 : http_.body().size(), [this] { return reactor_->Now(); });
    const bool has_waited =
        std::exchange(waits_for_memory_, verdict == Verdict::kWait);
    if (waits_for_memory_) {
      stream_->ClearTimeout();  // The wait is not the client's fault.
      return reply_timer_->Set(Seconds(1), [self = shared_from_this()] {
        if (self->owner_ && self->waits_for_memory_)
          self->ReceiveWithinMemory();
      });
    }
    if (has_waited) stream_->SetTimeout(options_.request_timeout);
    if (verdict == Verdict::kRead) return ReceiveRequest();
    request_share_.Release();
    Write(Worded(MakeError(ErrorCode::kRateLimited,
                           "too many large requests are arriving; try again")));
  }

  // An evicted session is reading, so it cannot respond.
  void OnMemoryChanged() {
    reactor_->Post([self = shared_from_this()] {
      if (self->owner_ == nullptr) return;
      if (self->waits_for_memory_) return self->ReceiveWithinMemory();
      if (!self->request_share_.is_evicted()) return;
      self->owner_->OnTurnedAway(self->listener_.address,
                                 "its request stalled while others waited");
      self->End();
    });
  }

  void ReceiveRequest() {
    Receive([](Session& self, const absl::Status& status) {
      status.ok() ? self.Read() : self.OnReadError(status);
    });
  }

  void OnHeader() {
    absl::Status site = CheckSameOrigin(http_);
    if (listener_.authenticate == nullptr) site.Update(CheckNotRebound(http_));
    if (!site.ok()) return Write(ErrorResponse(site));
    const RouteMatch match = routes_.Match("", http_.target());
    archive_ = match.archive;
    has_value_ = match.has_value;
    region_ = DestinationOf(options_, http_);
    if (!region_.empty()) {
      const bool small = HasBodyUpTo(http_, options_.stranger_body_bytes_max);
      return small && !archive_ ? OnWelcome() : CheckCallerInRegion();
    }
    http_.IsBodyBuffered() && !archive_ ? OnWelcome() : CheckCaller();
  }

  // Strangers may not make us read bodies. Who asks is found out again when it
  // has been read: that may take long enough for a token to be revoked.
  void CheckCaller() {
    Identify([](Session& self, absl::StatusOr<server::Caller> caller,
                int64_t wait_seconds) {
      const absl::Status may =
          caller.ok() ? self.MayCall(*caller) : caller.status();
      if (!may.ok()) return self.Deny(may, wait_seconds);
      if (self.archive_ && !self.TakeArchivePlace()) return;
      self.StopWaiting();
      self.OnWelcome();
    });
  }

  absl::Status MayCall(const server::Caller& caller) const {
    return routes_.CheckRequest(http_.method(), http_.target(), caller);
  }

  // False: it was refused.
  bool TakeArchivePlace() {
    archive_place_ = owner_->TakeArchivePlace();
    if (archive_place_ != nullptr) return true;
    JACO_RARE("http: a second archive is refused");
    Deny(ArchiveInProgress(), kArchiveRetrySeconds);
    return false;
  }

  // `limit`, unless an archive takes longer.
  Duration TimeLimit(Duration limit) const {
    return archive_ ? options_.archive_timeout : limit;
  }

  size_t BodyBytesMax() const {
    if (archive_) return options_.archive_bytes_max;
    if (!known_) return options_.stranger_body_bytes_max;
    return has_value_ ? options_.value_bytes_max : options_.body_bytes_max;
  }

  void OnWelcome() {
    http_.AcceptBody(BodyBytesMax());
    stream_->SetTimeout(TimeLimit(options_.request_timeout));
    http_.SendContinue() ? Flush(&Session::ReadBody) : ReadBody();
  }

  // Not at once: whoever calls may be in the midst of telling who asks.
  void ReadBody() {
    reactor_->Post([self = shared_from_this()] {
      if (self->owner_ != nullptr) self->Read();
    });
  }

  void OnReadError(const absl::Status& error) {
    if (absl::IsDeadlineExceeded(error)) {
      JACO_RARE("http: a request times out while it is read");
      owner_->OnTurnedAway(listener_.address, "its request took too long");
    }
    End();
  }

  // Only an oversized body is reported in the error format of the route.
  void Reject(const HttpRequestError& error) {
    Write(error.http_status == 413 ? Worded(error.status)
                                   : RequestErrorResponse(error));
  }

  void OnRequest() {
    if (options_.regions != nullptr && IsRegionLinkUpgrade(http_))
      return BecomeLink();
    if (!IsWebSocketUpgrade(http_) || !SendsTokenAsMessage(http_))
      return Dispatch();
    const Route* const route = routes_.Match("GET", http_.target()).route;
    if (route == nullptr || !route->traits.websocket) return Dispatch();
    Upgrade();
    websocket_->AwaitMessage(options_.header_timeout,
                             [this](const std::string& message) {
                               const auto token = TokenOfMessage(message);
                               if (!token.ok())
                                 return Write(ErrorResponse(token.status()));
                               message_token_ = *token;
                               Dispatch();
                             });
  }

  void Dispatch() {
    const HttpRequest request = RequestOf(http_);
    if (region_.empty() && options_.regions != nullptr && !request.body.empty())
      region_ = options_.regions->DestinationOf(request);
    if (!region_.empty()) return Forward(region_);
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
    AwaitReply();
    if (listener_.authenticate == nullptr) {
      return next(*this, server::Caller::Local(), 0);
    }
    if (stream_->bootstrap_peer()) {
      SetKnown(true);
      return next(*this,
                  server::Caller{.identity = "bootstrap_key",
                                 .bootstrap_peer = true,
                                 .address = listener_.address},
                  0);
    }
    if (owner_->IsOpen(RequestOf(http_))) {
      return Welcome(next);
    }
    owner_->Identify(
        *listener_.authenticate, listener_.address, Token(), IsLocalRead(),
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

  absl::string_view Token() const {
    return message_token_.empty() ? TokenOf(http_) : message_token_;
  }

  bool IsLocalRead() const {
    return routes_.IsLocalRead(http_.method(), http_.target());
  }

  // Judging a token takes a leader, too.
  bool Holds(const absl::Status& status, Duration held) const {
    return !status.ok() && !finishing_ &&
           WaitsForElection(routes_, RequestOf(http_), status, held);
  }

  void IdentifyLater(Identified next, Duration held) {
    JACO_RARE("http: authentication waits for a leader");
    reply_timer_->Set(kElectionWaitPause, [self = shared_from_this(),
                                           request = requests_, next, held] {
      if (self->Awaits(request))
        self->Identify(next, held + kElectionWaitPause);
    });
  }

  // Anybody may read. Those who have failed too often to prove something have
  // to wait with the next proof.
  void Welcome(Identified next) {
    SetKnown(false);
    const int64_t wait_seconds =
        IsLocalRead() ? 0 : owner_->WaitSeconds(listener_.address);
    if (wait_seconds > 0) {
      return next(*this, TooManyFailures(listener_.address, wait_seconds),
                  wait_seconds);
    }
    next(*this,
         server::Caller{.identity = "anonymous",
                        .anonymous = true,
                        .channel_binding = stream_->channel_binding(),
                        .address = listener_.address},
         0);
  }

  void AwaitReply() {
    // The handler has its own limit: the stream's must not end the wait.
    if (websocket_ == nullptr) stream_->ClearTimeout();
    awaiting_reply_ = true;
    LimitReply();
  }

  // The next request replaces the timer's task, so the task needs no request
  // number, and without it needs no allocation.
  void LimitReply() {
    reply_timer_->Set(
        TimeLimit(options_.reply_timeout), [self = shared_from_this()] {
          self->OnReply(
              self->requests_,
              self->Worded(MakeError(ErrorCode::kTimeout,
                                     "the server did not respond in time; the "
                                     "request may still take effect")));
        });
  }

  // Gives the handler `left` before its limit begins, and frees the place of a
  // client that goes meanwhile.
  void AllowWait(uint64_t request, Duration left) {
    if (left <= Duration()) return LimitReply();
    reply_timer_->Set(options_.heartbeat_interval, [self = shared_from_this(),
                                                    request, left] {
      if (!self->Awaits(request)) return;
      if (self->stream_->HasHungUp()) return self->End();
      self->AllowWait(request, left - self->options_.heartbeat_interval);
    });
  }

  // As the API has it that the path belongs to.
  HttpResponse Worded(const absl::Status& status) const {
    return routes_.FormatRouteError(http_.target(), AskerOf(http_), status,
                                    http_.method());
  }

  void Deny(const absl::Status& status, int64_t wait_seconds) {
    HttpResponse response = Worded(status);
    response.retry_after_seconds = wait_seconds;
    OnReply(requests_, std::move(response));
  }

  void Handle(const server::Caller& caller) {
    if (routes_.MayWait(http_.method(), http_.target())) {
      AllowWait(requests_, kRouteWaitMax);
    }
    HttpRequest handled = RequestOf(http_);
    // Nomad's plain errors omit the reason, which a terminal should show.
    if (websocket_ != nullptr) handled.wants_json = true;
    owner_->Handle(
        this, handled, caller,
        [weak = weak_from_this(), request = requests_,
         anonymous = caller.anonymous](HttpResponse response) {
          if (const auto self = weak.lock()) {
            if (anonymous && response.status == 401 && self->Awaits(request)) {
              self->owner_->OnBadProof(self->listener_.address);
            }
            self->OnLocalReply(request, std::move(response));
          }
        });
  }

  void OnLocalReply(uint64_t request, HttpResponse response) {
    if (response.forward_to.empty() || options_.regions == nullptr)
      return OnReply(request, std::move(response));
    if (Awaits(request)) Forward(response.forward_to);
  }

  // ---- Other regions.

  void BecomeLink() {
    is_link_ = true;
    stream_->ClearTimeout();
    options_.regions->Accept(stream_);
    End();
  }

  // Like CheckCaller, for a request whose token only its region can check.
  void CheckCallerInRegion() { SendTo(region_, /*check_only=*/true); }

  void Forward(const std::string& region) {
    SendTo(region, /*check_only=*/false);
    if (awaiting_reply_ && routes_.MayWait(http_.method(), http_.target()))
      AllowWait(requests_, kRouteWaitMax);
  }

  void SendTo(const std::string& region, bool check_only) {
    const uint64_t request = ++requests_;
    AwaitReply();
    const bool is_trusted = listener_.authenticate == nullptr;
    if (is_trusted && Token().empty() && options_.regions->IsMember(region))
      return Deny(SocketNeedsToken(region), 0);
    ForwardedRequest forwarded = ForwardedRequestOf(http_, Token());
    forwarded.address = listener_.address;
    forwarded.check_only = check_only;
    forwarded_ = options_.regions->Forward(
        region, std::move(forwarded),
        [weak = weak_from_this()] {
          if (const auto self = weak.lock()) self->SetKnown(true);
        },
        [weak = weak_from_this(), request,
         check_only](absl::StatusOr<HttpResponse> response) {
          const auto self = weak.lock();
          if (self == nullptr || !self->Awaits(request)) return;
          if (!response.ok()) return self->Deny(response.status(), 0);
          if (check_only && response->status == kContinue)
            return self->OnPermittedInRegion();
          self->OnReply(request, *std::move(response));
        });
  }

  void OnPermittedInRegion() {
    if (archive_ && !TakeArchivePlace()) return;
    StopWaiting();
    OnWelcome();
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
    forwarded_.reset();
    reply_timer_->Cancel();
  }

  // ---- Responses.

  void Write(HttpResponse response) {
    SetIdle(false);
    if (response.status == kSwitchingProtocols && !IsWebSocketUpgrade(http_))
      response = UpgradeRequired();
    owner_->OnAnswer(response.status);
    if (response.status == kSwitchingProtocols) {
      if (websocket_ == nullptr) Upgrade();
      return websocket_->Serve(std::move(response.stream));
    }
    if (websocket_ != nullptr)
      return websocket_->Close(FailureOfResponse(response));
    body_ = SendApiResponse(std::move(response), reactor_->WallNow(),
                            options_.version, &http_);
    if (body_ != nullptr && http_.method() == "HEAD") EndBody();
    if (body_ == nullptr) return Send(&Session::OnResponseSent);
    streaming_ = true;
    WatchClient();
    Send(&Session::SendMore);
  }

  void Upgrade() {
    websocket_ = std::make_shared<WebSocketSession>(
        stream_, reactor_, UpgradeResponse(http_),
        [self = shared_from_this()] { self->End(); });
    websocket_->Start();
    if (finishing_) websocket_->Finish();
  }

  void Send(void (Session::*next)()) {
    reply_timer_->Cancel();
    stream_->SetTimeout(TimeLimit(options_.write_timeout));
    Flush(next);
  }

  // Writes the connection's output under the current timeout, then runs `next`.
  void Flush(void (Session::*next)()) {
    JACO_CHECK(!sending_.has_value());
    sending_ = http_.TakeOutput();
    if (owner_ != nullptr) owner_->OnUnsent(0, sending_->size());
    sent_ = 0;
    after_send_ = next;
    WriteRest();
  }

  void WriteRest() {
    JACO_CHECK(sent_ <= sending_->size());
    if (sent_ == sending_->size()) {
      if (owner_ != nullptr) owner_->OnUnsent(sent_, 0);
      sending_.reset();
      return (this->*after_send_)();
    }
    const size_t in_front = std::min(sent_, sending_->front.size());
    stream_->Write(
        {absl::string_view(sending_->front).substr(in_front),
         absl::string_view(sending_->body).substr(sent_ - in_front)},
        [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
          if (self->owner_ == nullptr) return;
          if (!size.ok()) return self->End();
          self->sent_ += *size;
          self->WriteRest();
        });
  }

  void OnResponseSent() {
    archive_ = false;
    archive_place_.reset();
    http_.NextRequest();
    http_.closed() ? Linger() : AwaitRequest();
  }

  // ---- Streamed responses. The connection closes after them.

  // Keeps reading in order to notice that the client disconnects.
  void WatchClient() {
    watching_ = !http_.InputSpace().empty();
    if (!watching_) return;
    stream_->ClearTimeout();
    Receive([](Session& self, const absl::Status& status) {
      self.watching_ = false;
      if (!self.streaming_) return self.OnResponseSent();
      status.ok() ? self.WatchClient() : self.End();
    });
  }

  void SendMore() { PullBody(/*heartbeat=*/false); }

  // Sends the next bytes of the body. If there are none yet, sends a heartbeat
  // if `heartbeat` is set, or else waits.
  void PullBody(bool heartbeat) {
    if (body_ == nullptr || sending_.has_value()) return;
    std::optional<std::string> bytes = body_->Next([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->SendMore();
    });
    if (!bytes.has_value()) {
      if (body_->IsBroken()) return End();
      EndBody();
      return Send(&Session::OnStreamSent);
    }
    if (bytes->empty() && heartbeat) bytes = body_->Heartbeat();
    http_.SendChunk(*bytes);
    if (!bytes->empty()) return Send(&Session::SendMore);
    reply_timer_->Set(options_.heartbeat_interval, [self = shared_from_this()] {
      self->PullBody(/*heartbeat=*/true);
    });
  }

  void EndBody() {
    body_.reset();
    http_.EndStream();
  }

  void OnStreamSent() {
    streaming_ = false;
    // The handler of the cancelled read calls OnResponseSent.
    watching_ ? stream_->Cancel() : OnResponseSent();
  }

  // ---- The end.

  // Closing a socket that has unread bytes resets it, and the client may lose
  // the answer that says why.
  void Linger() {
    SetIdle(true);
    stream_->SetTimeout(options_.linger_timeout);
    stream_->ShutDown(/*close_notify=*/true, [self = shared_from_this()] {
      if (self->owner_ == nullptr) return;
      self->discarded_ = std::make_unique_for_overwrite<DiscardBuffer>();
      self->Drain();
    });
  }

  void Drain() {
    stream_->Read(
        absl::MakeSpan(*discarded_),
        [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
          if (self->owner_ == nullptr) return;
          size.ok() ? self->Drain() : self->End();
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
  const std::shared_ptr<env::ClientStream> stream_;
  env::Reactor* const reactor_;
  const std::unique_ptr<env::Timer> reply_timer_;
  const RouteTable& routes_ = RouteTable::OrEmpty(options_.routes);
  HttpConnection http_{{.header_bytes_max = options_.header_bytes_max,
                        .body_bytes_max = options_.archive_bytes_max}};
  HttpResponse refusal_;
  std::optional<HttpOutput> sending_;  // set during a write
  size_t sent_ = 0;                    // bytes of sending_
  void (Session::*after_send_)() = nullptr;
  std::unique_ptr<BodyStream> body_;             // null after its end
  std::shared_ptr<WebSocketSession> websocket_;  // null before an upgrade
  std::string message_token_;                    // see SendsTokenAsMessage
  std::string region_;  // that the request is for; empty: this one
  RequestHandle forwarded_;
  std::unique_ptr<DiscardBuffer> discarded_;
  std::shared_ptr<void> archive_place_;  // while an archive takes room here
  RequestMemory::Share request_share_;
  uint64_t requests_ = 0;
  bool idle_ = false;
  bool known_;
  bool waits_for_memory_ = false;
  bool awaiting_reply_ = false;
  bool finishing_ = false;
  bool is_link_ = false;    // the stream belongs to the RegionGateway
  bool archive_ = false;    // see RouteMatch
  bool has_value_ = false;  // see RouteMatch
  bool streaming_ = false;  // until the end of a stream is written
  bool watching_ = false;   // whether the client goes
};

}  // namespace

bool WaitsForElection(const RouteTable& routes, const HttpRequest& request,
                      const absl::Status& status, Duration held) {
  constexpr Duration kHoldMax = Seconds(5);
  return CodeOf(status) == ErrorCode::kNoLeader && held < kHoldMax &&
         routes.WaitsForLeader(request.method, request.target);
}

absl::Status TooManyFailures(absl::string_view address, int64_t wait_seconds) {
  return MakeError(ErrorCode::kRateLimited,
                   absl::StrCat("too many failures from ", address, "; wait ",
                                wait_seconds, " s"));
}

absl::Status ArchiveInProgress() {
  return MakeError(ErrorCode::kRateLimited,
                   "another backup, snapshot or restore is in progress on this "
                   "server; retry when it has finished");
}

std::shared_ptr<HttpSession> MakeHttpSession(
    std::unique_ptr<env::ClientStream> stream, env::Reactor* reactor,
    HttpSessionOwner* owner, HttpListener listener,
    absl::AnyInvocable<void(HttpSession*)> on_end) {
  return std::make_shared<Session>(std::move(stream), reactor, owner,
                                   std::move(listener), std::move(on_end));
}

}  // namespace jaco::net
