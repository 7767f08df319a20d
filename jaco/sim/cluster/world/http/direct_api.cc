#include "jaco/sim/cluster/world/http/direct_api.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/app/server_routes.h"
#include "jaco/net/api/route_table.h"

namespace jaco::sim {
namespace {

constexpr Duration kDirectHeartbeat = Seconds(5);
constexpr char kDirectClientAddress[] = "10.2.0.1";

}  // namespace

ApiResponse ApiResponseOf(const net::HttpResponse& response) {
  ApiResponse result{
      .status = response.status, .headers = {}, .body = response.body};
  if (!response.body.empty() || response.stream != nullptr) {
    result.headers["content-type"] = response.content_type;
  }
  if (!response.digest.empty()) result.headers["digest"] = response.digest;
  if (!response.allow.empty()) result.headers["allow"] = response.allow;
  if (response.retry_after_seconds > 0) {
    result.headers["retry-after"] = absl::StrCat(response.retry_after_seconds);
  }
  for (const auto& [name, value] : response.headers) {
    result.headers[absl::AsciiStrToLower(name)] = value;
  }
  return result;
}

DirectApi::~DirectApi() {
  while (!open_.empty()) {
    const ExchangePtr exchange = open_.begin()->second;
    Finish(exchange, absl::UnavailableError("connection reset"));
  }
}

env::Task DirectApi::Begin(ApiCall call, Duration delay) {
  const auto exchange = std::make_shared<Exchange>(
      Exchange{.number = ++calls_, .call = std::move(call), .delay = delay});
  open_[exchange->number] = exchange;
  const auto send = [this, delay, weak = std::weak_ptr(exchange)](Step step) {
    if (weak.expired()) return;
    queue_.Schedule(queue_.now() + delay, loop_.owner(),
                    {EventKind::kStream, loop_.node()},
                    Bind(weak.lock(), step));
  };
  send(&DirectApi::Identify);
  return [send] { send(&DirectApi::Forget); };
}

env::Task DirectApi::Bind(const ExchangePtr& exchange, Step step) {
  return [this, weak = std::weak_ptr(exchange), step] {
    if (const ExchangePtr open = weak.lock()) (this->*step)(open);
  };
}

void DirectApi::Identify(const ExchangePtr& exchange) {
  const ApiRequest& request = exchange->call.request;
  if (request.local) return Handle(exchange, server::Caller::Local());
  if (app_.inside().router().IsOpen(request.method, request.target)) {
    return Handle(exchange, server::Caller{.identity = "anonymous",
                                           .anonymous = true,
                                           .address = kDirectClientAddress});
  }
  app_.Authenticate(
      request.token,
      net::ServerRoutes().IsLocalRead(request.method, request.target),
      [this,
       weak = std::weak_ptr(exchange)](absl::StatusOr<server::Caller> caller) {
        if (caller.ok()) caller->address = kDirectClientAddress;
        if (const ExchangePtr open = weak.lock()) Handle(open, caller);
      });
}

void DirectApi::Handle(const ExchangePtr& exchange,
                       const absl::StatusOr<server::Caller>& caller) {
  const ApiRequest& request = exchange->call.request;
  if (!caller.ok()) {
    return Respond(exchange, net::ServerRoutes().FormatRouteError(
                                 request.target,
                                 {.shows_token = !request.token.empty(),
                                  .of_nomad = request.as_nomad},
                                 caller.status(), request.method));
  }
  app_.Handle(
      {.method = request.method,
       .target = request.target,
       .body = request.body,
       .content_type = request.content_type,
       .of_nomad = request.as_nomad},
      *caller,
      [this, weak = std::weak_ptr(exchange)](net::HttpResponse response) {
        if (const ExchangePtr open = weak.lock()) {
          Respond(open, std::move(response));
        }
      });
}

void DirectApi::Respond(const ExchangePtr& exchange,
                        net::HttpResponse response) {
  exchange->response = ApiResponseOf(response);
  const bool head = exchange->call.request.method == "HEAD";
  if (head) exchange->response.body.clear();
  if (head || response.stream == nullptr) {
    return Finish(exchange, std::move(exchange->response));
  }
  exchange->body = std::move(response.stream);
  loop_.Post(Bind(exchange, &DirectApi::OnBodyReady));
}

void DirectApi::Pull(const ExchangePtr& exchange, bool heartbeat) {
  if (exchange->sending) return;
  loop_.Cancel(exchange->timer);
  std::optional<std::string> bytes =
      exchange->body->Next(Bind(exchange, &DirectApi::OnBodyReady));
  if (!bytes.has_value()) {
    return Finish(exchange, std::move(exchange->response));
  }
  if (bytes->empty() && heartbeat) bytes = exchange->body->Heartbeat();
  exchange->sending = !bytes->empty();
  exchange->timer =
      loop_.After(exchange->sending ? exchange->delay : kDirectHeartbeat,
                  Bind(exchange, &DirectApi::OnTimer));
  if (!exchange->sending) return;
  ToClient(exchange->delay, [on_bytes = exchange->call.on_bytes,
                             piece = *std::move(bytes)] { on_bytes(piece); });
}

void DirectApi::OnTimer(const ExchangePtr& exchange) {
  Pull(exchange, /*heartbeat=*/!std::exchange(exchange->sending, false));
}

void DirectApi::Finish(const ExchangePtr& exchange,
                       absl::StatusOr<ApiResponse> result) {
  ToClient(exchange->delay,
           [done = exchange->call.done, result = std::move(result)]() mutable {
             done(std::move(result));
           });
  Forget(exchange);
}

void DirectApi::Forget(const ExchangePtr& exchange) {
  loop_.Cancel(exchange->timer);
  open_.erase(exchange->number);
}

void DirectApi::ToClient(Duration delay, env::Task task) {
  queue_.Schedule(queue_.now() + delay, kWorldOwner,
                  {EventKind::kStream, kWorld, loop_.node()}, std::move(task));
}

}  // namespace jaco::sim
