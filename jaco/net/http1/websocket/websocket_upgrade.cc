#include "jaco/net/http1/websocket/websocket_upgrade.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/query.h"
#include "jaco/net/http1/websocket/websocket_codec.h"

namespace jaco::net {

// See RFC 6455 section 4.2.1. A client must wait for the response, so nothing
// may follow the request.
bool IsWebSocketUpgrade(const HttpConnection& connection) {
  constexpr size_t kKeyBytes = 16;
  std::string key;
  return connection.method() == "GET" && !connection.has_unparsed_input() &&
         absl::EqualsIgnoreCase(connection.field("Upgrade"), "websocket") &&
         absl::StrContains(
             absl::AsciiStrToLower(connection.field("Connection")),
             "upgrade") &&
         connection.field("Sec-WebSocket-Version") == "13" &&
         absl::Base64Unescape(connection.field("Sec-WebSocket-Key"), &key) &&
         key.size() == kKeyBytes;
}

std::string UpgradeResponse(const HttpConnection& connection) {
  return absl::StrCat(
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
      "Connection: Upgrade\r\nSec-WebSocket-Accept: ",
      WebSocketAccept(connection.field("Sec-WebSocket-Key")), "\r\n\r\n");
}

HttpResponse UpgradeRequired() {
  HttpResponse response =
      ErrorResponse(MakeError(ErrorCode::kValidationFailed,
                              "this path needs a WebSocket; a proxy must pass "
                              "on the Upgrade and Connection headers"));
  response.status = 426;
  response.headers = {{"Upgrade", "websocket"},
                      {"Sec-WebSocket-Version", "13"}};
  return response;
}

bool SendsTokenAsMessage(const HttpConnection& connection) {
  const auto query = Query::Of(connection.target());
  return query.ok() && query->Flag("ws_handshake").value_or(false);
}

absl::StatusOr<std::string> TokenOfMessage(absl::string_view message) {
  constexpr size_t kHandshakeBytesMax = 16 << 10;
  const auto object = ParseObject(message.substr(0, kHandshakeBytesMax));
  uint64_t version = 0;
  std::string token;
  if (object.ok() && ReadNumber(*object, "version", &version).ok() &&
      version == 1 && ReadString(*object, "auth_token", &token).ok()) {
    return token;
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      R"(the first message must be {"version":1,"auth_token":"..."})");
}

std::string FailureOfResponse(const HttpResponse& response) {
  const auto error = DecodeError(response.body);
  const std::string& text = error.ok() ? error->message : response.body;
  return text.empty() ? absl::StrCat("HTTP status ", response.status) : text;
}

std::string FailureMessage(absl::string_view failure) {
  return boost::json::serialize(boost::json::object{
      {"error",
       IsUtf8(failure) ? Text(failure) : Text(absl::CHexEscape(failure))}});
}

}  // namespace jaco::net
