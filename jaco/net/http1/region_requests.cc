#include "jaco/net/http1/region_requests.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/http1/http_messages.h"
#include "jaco/net/http1/websocket/websocket_upgrade.h"

namespace jaco::net {

bool IsRegionLinkUpgrade(const HttpConnection& connection) {
  return connection.method() == "GET" && !connection.has_unparsed_input() &&
         connection.field("Upgrade") == kRegionLinkProtocol;
}

std::string DestinationOf(const HttpServerOptions& options,
                          const HttpConnection& connection) {
  if (options.regions == nullptr) return "";
  return options.regions->DestinationOf({.method = connection.method(),
                                         .target = connection.target(),
                                         .body = ""});
}

bool HasBodyUpTo(const HttpConnection& connection, size_t bytes_max) {
  size_t bytes = 0;
  return connection.IsBodyBuffered() ||
         (absl::SimpleAtoi(connection.field("Content-Length"), &bytes) &&
          bytes <= bytes_max);
}

ForwardedRequest ForwardedRequestOf(const HttpConnection& connection,
                                    absl::string_view token) {
  const HttpRequest request = RequestOf(connection);
  const bool websocket = IsWebSocketUpgrade(connection);
  return {.method = std::string(request.method),
          .target = std::string(request.target),
          .body = std::string(request.body),
          .content_type = std::string(request.content_type),
          .token = std::string(token),
          // Nomad's plain errors omit the reason, which a terminal should show.
          .wants_json = request.wants_json || websocket,
          .of_nomad = request.of_nomad,
          .websocket = websocket};
}

absl::Status SocketNeedsToken(absl::string_view region) {
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("this request is for region ", QuotedForMessage(region),
                   ", where the unix socket gives no permissions; set "
                   "JACO_TOKEN to a global token"));
}

}  // namespace jaco::net
