// What the HTTP server needs in order to forward requests to other regions, and
// to serve theirs. jaco/regions/link implements it.

#ifndef JACO_JACO_NET_HTTP1_REGION_GATEWAY_H_
#define JACO_JACO_NET_HTTP1_REGION_GATEWAY_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/api/http_types.h"
#include "jaco/server/api.h"

namespace jaco::net {

// A server of another region turns a connection into a link with this request,
// and gets this response.
inline constexpr absl::string_view kRegionLinkProtocol = "jaco-region";
inline constexpr absl::string_view kRegionLinkRequest =
    "GET / HTTP/1.1\r\nHost: jaco\r\nConnection: Upgrade\r\n"
    "Upgrade: jaco-region\r\n\r\n";
inline constexpr absl::string_view kRegionLinkResponse =
    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
    "Upgrade: jaco-region\r\n\r\n";

// A client's request on its way to another region. Only that region checks the
// token.
struct ForwardedRequest {
  std::string method;
  std::string target;
  std::string body = {};
  std::string content_type = {};
  std::string token = {};
  std::string address = {};  // Of the client, for throttling bad tokens.
  bool wants_json = false;
  bool of_nomad = false;
  bool websocket = false;  // The client has sent a valid WebSocket upgrade.
  // The request is not run. The status is 100 if the token may send it.
  bool check_only = false;
  uint32_t hops = 0;  // How often it has been forwarded before.
};

// The status of the response to a permitted `check_only` request.
inline constexpr int kContinue = 100;

// Destroying the last copy abandons a request, and no callback runs any more.
using RequestHandle = std::shared_ptr<void>;

// Must be used on the event loop thread.
class RegionGateway {
 public:
  virtual ~RegionGateway() = default;

  // See ApiRouter::DestinationOf.
  virtual std::string DestinationOf(const HttpRequest& request) const = 0;

  // Returns false if no member of the federation has this name.
  virtual bool IsMember(const std::string& region) const = 0;

  // Sends `request` to `region`. `authenticated` runs if the region has
  // accepted the token, and may be null. `reply` gets the region's response, or
  // peer_unreachable if the request was not sent, or timeout if the connection
  // was lost afterwards.
  virtual RequestHandle Forward(const std::string& region,
                                ForwardedRequest request,
                                env::Task authenticated,
                                server::Reply<HttpResponse> reply) = 0;

  // Takes over a connection that has sent kRegionLinkRequest.
  virtual void Accept(std::shared_ptr<env::ClientStream> stream) = 0;
};

}  // namespace jaco::net

#endif  // JACO_JACO_NET_HTTP1_REGION_GATEWAY_H_
