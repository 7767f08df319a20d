// The opening handshake of a WebSocket, including Nomad's `ws_handshake`.

#ifndef JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_UPGRADE_H_
#define JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_UPGRADE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/http_connection.h"

namespace jaco::net {

// Returns true if the current request is a valid WebSocket upgrade.
bool IsWebSocketUpgrade(const HttpConnection& connection);
// Returns the 101 response to such a request.
std::string UpgradeResponse(const HttpConnection& connection);
// Returns the response to any other request for a WebSocket.
HttpResponse UpgradeRequired();

// Returns true if the client sends its token as the first message. Browsers do
// so, because they cannot set the header fields of an upgrade.
bool SendsTokenAsMessage(const HttpConnection& connection);
// Returns the token of that message, which may be empty, or validation_failed.
absl::StatusOr<std::string> TokenOfMessage(absl::string_view message);

// Returns the text of an error response.
std::string FailureOfResponse(const HttpResponse& response);
// Returns the message that carries the whole text of a failure.
std::string FailureMessage(absl::string_view failure);

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_WEBSOCKET_WEBSOCKET_UPGRADE_H_
