#include "jaco/cluster/transport/https_bootstrap_peer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/http/http_client.h"
#include "jaco/net/name_lookup.h"

namespace jaco::net {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(3);
// A member goes through its cluster's log for one.
constexpr absl::Duration kJoinTokenTimeout = absl::Seconds(12);

absl::Status HelloUnreachable(absl::string_view why) {
  return MakeError(ErrorCode::kPeerUnreachable, why);
}

absl::StatusOr<server::HelloResponse> ReadHelloResponse(
    const HttpAnswer& answer) {
  if (answer.status / 100 == 2) {
    server::HelloResponse response;
    if (response.ParseFromString(answer.body)) return response;
    return HelloUnreachable("the peer's response is invalid");
  }
  const auto error = DecodeError(answer.body);
  if (!error.ok()) {
    return HelloUnreachable(
        absl::StrCat("the peer responded with HTTP status ", answer.status));
  }
  return MakeError(
      ErrorCodeFromName(error->code).value_or(ErrorCode::kInternal),
      error->message);
}

absl::StatusOr<std::vector<std::string>> AddressesOf(
    const std::string& address, const Interrupt& interrupt) {
  const auto target = ParseHostPort(address);
  if (!target.ok()) {
    return MakeError(ErrorCode::kValidationFailed, target.status().message());
  }
  const auto found =
      LookUpName(target->host, absl::Now() + kTimeout, &interrupt);
  if (!found.ok()) {
    return HelloUnreachable(absl::StrCat("cannot resolve ", target->host, ": ",
                                         found.status().message()));
  }
  std::vector<std::string> addresses;
  for (const std::string& host : *found) {
    addresses.push_back(JoinHostPort(host, target->port));
  }
  return addresses;
}

// As many as there may be addresses.
constexpr size_t kCallsMax = 64;

}  // namespace

HttpsBootstrapPeer::~HttpsBootstrapPeer() {
  interrupt_.Raise();
  for (auto& [number, thread] : threads_) thread.join();
}

template <typename Answer, typename Call>
void HttpsBootstrapPeer::Start(Call call, server::Reply<Answer> reply) {
  if (threads_.size() >= kCallsMax) {
    return post_([reply = std::move(reply)]() mutable {
      reply(MakeError(ErrorCode::kRateLimited,
                      "too many requests to other servers are in progress"));
    });
  }
  const uint64_t number = ++calls_;
  threads_[number] = std::thread([this, number, call = std::move(call),
                                  reply = std::move(reply)]() mutable {
    post_([this, number, reply = std::move(reply), answer = call()]() mutable {
      threads_[number].join();
      threads_.erase(number);
      reply(std::move(answer));
    });
  });
}

absl::StatusOr<server::HelloResponse> HttpsBootstrapPeer::AskHello(
    const std::string& address, std::vector<std::string> hosts,
    const server::HelloRequest& request) const {
  const auto target = ParseHostPort(address);
  if (!target.ok()) {
    return MakeError(ErrorCode::kValidationFailed, target.status().message());
  }
  const bool slow = request.ask() == server::HelloRequest::JOIN_TOKEN;
  const auto call = [&](SSL_CTX* context) {
    return CallRemote({.host = target->host,
                       .port = target->port,
                       .bootstrap_psk = context == nullptr ? &*psk_ : nullptr,
                       .interrupt = &interrupt_,
                       .tls_context = context},
                      "POST", "/v1/server/hello", request.SerializeAsString(),
                      slow ? kJoinTokenTimeout : kTimeout);
  };
  absl::StatusOr<HttpAnswer> answer;
  const auto is_untrusted = [&answer] {
    return !answer.ok() && CodeOf(answer.status()) == ErrorCode::kPeerUntrusted;
  };
  if (psk_.has_value()) answer = call(nullptr);
  if (with_certificate_ != nullptr && (!psk_.has_value() || is_untrusted())) {
    hosts.push_back(target->host);
    answer = with_certificate_(std::move(hosts), call);
  }
  if (answer.ok()) return ReadHelloResponse(*answer);
  if (is_untrusted()) return answer.status();
  return HelloUnreachable(answer.status().message());
}

void HttpsBootstrapPeer::Hello(const std::string& address,
                               server::HelloRequest request,
                               server::Reply<server::HelloResponse> reply) {
  std::vector<std::string> hosts;
  for (const auto& [name, addresses] : resolved_) {
    if (std::ranges::count(addresses, address) == 0) continue;
    hosts.push_back(ParseHostPort(name)->host);
  }
  Start<server::HelloResponse>(
      [this, address, hosts = std::move(hosts), request = std::move(request)] {
        return AskHello(address, hosts, request);
      },
      std::move(reply));
}

void HttpsBootstrapPeer::LookUp(const std::string& address,
                                server::Reply<std::vector<std::string>> reply) {
  Start<std::vector<std::string>>(
      [this, address] { return AddressesOf(address, interrupt_); },
      [this, address, reply = std::move(reply)](
          absl::StatusOr<std::vector<std::string>> found) mutable {
        if (found.ok()) resolved_[address] = *found;
        reply(std::move(found));
      });
}

}  // namespace jaco::net
