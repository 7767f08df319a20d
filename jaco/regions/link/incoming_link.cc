#include "jaco/regions/link/incoming_link.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::regions {
namespace {

// A request reaches its region, and from there the authoritative one.
constexpr uint32_t kHopsMax = 2;
constexpr int kGuestTicksMax = 60;
// How long a removed server waits for the other side to stop using the link.
constexpr int kRemovedTicksMax = 4;
// Streams pause while this much waits to be written, so that they do not delay
// other responses for long.
constexpr size_t kUnsentBytesMax = size_t{256} << 10;

net::ForwardedRequest ForwardedRequestFrom(const std::string& region,
                                           LinkRequest& sent) {
  constexpr size_t kAddressBytesMax = 256;
  const std::string address =
      absl::CHexEscape(sent.address().substr(0, kAddressBytesMax));
  return {.method = sent.method(),
          .target = sent.target(),
          .body = std::move(*sent.mutable_body()),
          .content_type = sent.content_type(),
          .token = sent.token(),
          .address = absl::StrCat(address.empty() ? "a server" : address,
                                  " via ", region),
          .wants_json = sent.wants_json(),
          .of_nomad = sent.of_nomad(),
          .websocket = sent.websocket(),
          .check_only = sent.check_only(),
          .hops = std::min(sent.hops(), kHopsMax) + 1};
}

void FillResponse(net::HttpResponse& response, LinkResponse* sent) {
  sent->set_status(response.status);
  sent->set_body(std::move(response.body));
  sent->set_content_type(response.content_type);
  sent->set_digest(response.digest);
  sent->set_allow(response.allow);
  sent->set_retry_after_seconds(response.retry_after_seconds);
  for (const auto& [name, value] : response.headers) {
    LinkResponse::Header& header = *sent->add_headers();
    header.set_name(name);
    header.set_value(value);
  }
  sent->set_streams(response.stream != nullptr);
}

}  // namespace

template <typename Method>
auto IncomingLink::For(uint64_t id, Method method) {
  return [weak = weak_from_this(), id, method](auto... arguments) {
    const auto self = std::static_pointer_cast<IncomingLink>(weak.lock());
    if (self == nullptr) return;
    const auto found = self->requests_.find(id);
    if (found == self->requests_.end()) return;
    ((*self).*method)(id, RequestPtr(found->second), std::move(arguments)...);
  };
}

void IncomingLink::Accept(std::shared_ptr<env::ClientStream> stream) {
  Open(std::move(stream), net::kRegionLinkResponse, "");
}

void IncomingLink::Finish() {
  finishing_ = true;
  if (!established()) return Abandon();
  SendHeartbeat();
  for (const auto& [id, request] : std::map(requests_)) {
    if (request->stream != nullptr)
      EndStream(id, /*broken=*/true, "the server is stopping");
  }
}

bool IncomingLink::OnServerRemoved() {
  if (!finishing_) Finish();
  return ++removed_ticks_ <= kRemovedTicksMax;
}

bool IncomingLink::is_finished() const {
  return closed() || (unsent_bytes() == 0 &&
                      std::ranges::none_of(requests_, [](const auto& request) {
                        return request.second->forwarded != nullptr;
                      }));
}

void IncomingLink::OnHello(const LinkHello& hello) {
  if (refused_) return Abandon();
  const absl::Status status = CheckHello(hello, /*dials=*/true);
  const auto reply = status.ok() ? HelloFor(hello.key(), /*dials=*/false)
                                 : absl::StatusOr<LinkFrame>(status);
  if (reply.ok()) return Send(*reply);
  refused_ = true;
  Refuse(0, reply.status());
}

void IncomingLink::OnFrame(LinkFrame& frame) {
  if (!established() || refused_) return OnHello(frame.hello());
  const uint64_t id = frame.id();
  if (frame.has_request()) return OnRequest(id, *frame.mutable_request());
  const auto found = requests_.find(id);
  if (found == requests_.end()) return;
  const RequestPtr request = found->second;
  if (frame.cancel()) {
    // A guest's calls keep counting toward its limit.
    if (IsToMember()) requests_.erase(found);
  } else if (frame.kind_case() == LinkFrame::kConsumed) {
    request->in_flight -=
        std::min<size_t>(request->in_flight, frame.consumed());
    Pump(id, request);
  } else if (frame.kind_case() == LinkFrame::kData && request->is_websocket) {
    request->messages.push_back(std::move(*frame.mutable_data()));
    Deliver(id, request);
  }
}

void IncomingLink::OnRequest(uint64_t id, LinkRequest& sent) {
  const bool is_member = IsToMember();
  if (!is_member && unsent_bytes() > kGuestFrameBytesMax) return Abandon();
  if (requests_.contains(id)) return Abandon();
  if (host().own_key().empty()) return TurnAway(id);
  if (!is_member && sent.call().empty()) {
    return Refuse(id, MakeError(ErrorCode::kPeerUntrusted,
                                "the other region does not trust this one; see "
                                "`jaco region list` there"));
  }
  if (requests_.size() >=
      (is_member ? kMemberRequestsMax : kGuestRequestsMax)) {
    return Refuse(id, MakeError(ErrorCode::kRateLimited,
                                "too many requests to the other region are in "
                                "progress"));
  }
  if (IsBacklogged())
    return Refuse(id, MakeError(ErrorCode::kRateLimited, kLinkIsBacklogged));
  const RequestPtr request = requests_[id] = std::make_shared<Request>();
  if (!sent.call().empty()) {
    return host().ServeCall(peer_key(), sent.call(), sent.body(),
                            For(id, &IncomingLink::OnCallResult));
  }
  request->forwarded = std::make_shared<const net::ForwardedRequest>(
      ForwardedRequestFrom(host().MemberName(peer_key()), sent));
  net::RequestHandle handle =
      host().Serve(request->forwarded, For(id, &IncomingLink::OnAuthenticated),
                   For(id, &IncomingLink::OnLocalResponse));
  // The request may already be on its way to the authoritative region.
  if (request->handle == nullptr) request->handle = std::move(handle);
}

void IncomingLink::OnAuthenticated(uint64_t /*id*/, const RequestPtr& request) {
  request->authenticated = true;
}

void IncomingLink::OnCallResult(uint64_t id, const RequestPtr& request,
                                absl::StatusOr<std::string> result) {
  if (!result.ok()) return Respond(id, request, result.status());
  Respond(id, request, net::HttpResponse{.body = *std::move(result)});
}

void IncomingLink::OnLocalResponse(uint64_t id, const RequestPtr& request,
                                   net::HttpResponse response) {
  // A read that the server's removal has interrupted is safe to repeat.
  if (response.status >= 500 && request->forwarded->method == "GET" &&
      !request->forwarded->websocket && host().own_key().empty())
    return TurnAway(id);
  if (response.forward_to.empty() || request->forwarded->hops >= kHopsMax)
    return Respond(id, request, std::move(response));
  request->handle = gateway_->Forward(response.forward_to, *request->forwarded,
                                      For(id, &IncomingLink::OnAuthenticated),
                                      For(id, &IncomingLink::Respond));
}

void IncomingLink::Respond(uint64_t id, const RequestPtr& request,
                           absl::StatusOr<net::HttpResponse> response) {
  constexpr size_t kHeaderBytesMax = size_t{1} << 20;
  if (response.ok() &&
      response->body.size() > kMemberFrameBytesMax - kHeaderBytesMax) {
    response = MakeError(ErrorCode::kTooLarge,
                         "the response is too large to be forwarded; send the "
                         "request to a server of its region");
  }
  if (!response.ok() || response->stream == nullptr) requests_.erase(id);
  if (!response.ok()) return Refuse(id, response.status());
  LinkFrame frame;
  frame.set_id(id);
  frame.set_authenticated(request->authenticated);
  request->has_told_authenticated = true;
  FillResponse(*response, frame.mutable_response());
  Send(frame);
  request->is_websocket = response->status == net::kSwitchingProtocols;
  request->stream = std::move(response->stream);
  Pump(id, request);
}

void IncomingLink::Refuse(uint64_t id, const absl::Status& status) {
  LinkFrame frame;
  frame.set_id(id);
  *frame.mutable_error() = LinkErrorOf(status);
  Send(frame);
}

void IncomingLink::TurnAway(uint64_t id) {
  requests_.erase(id);
  if (!finishing_) Finish();
  LinkFrame frame;
  frame.set_id(id);
  frame.set_unserved(true);
  *frame.mutable_error() = LinkErrorOf(
      MakeError(ErrorCode::kPeerUnreachable,
                "the other region's server has left its cluster; try again"));
  Send(frame);
}

void IncomingLink::OnTick() {
  if (age_ticks() > kGuestTicksMax && !IsToMember()) return Abandon();
  for (const auto& [id, request] : std::map(requests_)) {
    if (!requests_.contains(id)) continue;
    if (request->stream != nullptr) KeepAlive(id, request);
    // Until then, the client's connection counts as unauthenticated.
    if (request->authenticated &&
        !std::exchange(request->has_told_authenticated, true)) {
      LinkFrame frame;
      frame.set_id(id);
      frame.set_authenticated(true);
      Send(frame);
    }
  }
}

void IncomingLink::OnClosed(const absl::Status& /*why*/) {
  // The destructors of streams may run callbacks.
  const auto requests = std::exchange(requests_, {});
}

// ---- Streams.

void IncomingLink::Pump(uint64_t id, const RequestPtr& request) {
  while (request->stream != nullptr && requests_.contains(id) &&
         request->in_flight < kStreamWindowBytes) {
    if (unsent_bytes() >= kUnsentBytesMax) {
      if (is_stalled_.insert(id).second) stalled_.push_back(id);
      return;
    }
    net::BodyStream& stream = *request->stream;
    std::optional<std::string> data = stream.Next(For(id, &IncomingLink::Pump));
    if (!data) {
      return EndStream(id, stream.IsBroken(),
                       request->is_websocket ? stream.Failure() : "");
    }
    if (data->empty()) return;
    SendData(id, *request, *std::move(data));
  }
}

void IncomingLink::OnDrained() {
  while (!stalled_.empty() && unsent_bytes() < kUnsentBytesMax) {
    const uint64_t id = stalled_.front();
    stalled_.pop_front();
    is_stalled_.erase(id);
    For(id, &IncomingLink::Pump)();
  }
}

void IncomingLink::SendData(uint64_t id, Request& request, std::string data) {
  request.idle_ticks = 0;
  request.in_flight += WindowBytesOf(data);
  LinkFrame frame;
  frame.set_id(id);
  frame.set_data(std::move(data));
  Send(frame);
}

void IncomingLink::EndStream(uint64_t id, bool broken, std::string failure) {
  LinkFrame frame;
  frame.set_id(id);
  frame.mutable_end()->set_broken(broken);
  frame.mutable_end()->set_failure(std::move(failure));
  Send(frame);
  requests_.erase(id);
}

// Does what an HTTP session does for a stream that has been idle for 5 s.
void IncomingLink::KeepAlive(uint64_t id, const RequestPtr& request) {
  constexpr int kHeartbeatTicks = 10;
  if (++request->idle_ticks < kHeartbeatTicks) return;
  std::string failure = request->is_websocket ? request->stream->Failure() : "";
  if (!failure.empty()) return EndStream(id, false, std::move(failure));
  Pump(id, request);
  if (std::exchange(request->idle_ticks, 0) == 0 || !requests_.contains(id) ||
      request->in_flight >= kStreamWindowBytes || is_stalled_.contains(id)) {
    return;
  }
  std::string heartbeat = request->stream->Heartbeat();
  if (!heartbeat.empty()) SendData(id, *request, std::move(heartbeat));
}

void IncomingLink::Deliver(uint64_t id, const RequestPtr& request) {
  while (!request->is_paused && !request->messages.empty()) {
    const std::string message = std::move(request->messages.front());
    request->messages.pop_front();
    request->consumed += WindowBytesOf(message);
    request->is_paused =
        !request->stream->Receive(message, For(id, &IncomingLink::Resume));
  }
  if (request->consumed >= kStreamWindowBytes / 4) {
    LinkFrame frame;
    frame.set_id(id);
    frame.set_consumed(std::exchange(request->consumed, 0));
    Send(frame);
  }
  Pump(id, request);
}

void IncomingLink::Resume(uint64_t id, const RequestPtr& request) {
  request->is_paused = false;
  Deliver(id, request);
}

}  // namespace jaco::regions
