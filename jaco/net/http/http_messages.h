// Requests and answers between Beast's form, which is on the wire, and ours.
// Internal to http_server.

#ifndef JACO_NET_HTTP_HTTP_MESSAGES_H_
#define JACO_NET_HTTP_HTTP_MESSAGES_H_

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/route.h"

namespace jaco::net {

using HttpParser =
    boost::beast::http::request_parser<boost::beast::http::string_body>;
using HttpWireRequest = HttpParser::value_type;
using HttpWireResponse =
    boost::beast::http::response<boost::beast::http::string_body>;

// All of these point into `message`.
HttpRequest RequestOf(const HttpWireRequest& message);
// Path and query, also of "http://host/path?query" (RFC 9112 section 3.2.2).
absl::string_view TargetOf(const HttpWireRequest& message);
// Of `X-Nomad-Token`, else of `Authorization: Bearer`; of the Basic scheme, the
// whole header; empty when there is none.
absl::string_view TokenOf(const HttpWireRequest& message);
ClientTraits AskerOf(const HttpWireRequest& message);

// Whether the client sends the body when it has been told to.
bool AwaitsContinue(const HttpWireRequest& message);

// The connection, as far as it shapes an answer.
struct WireForm {
  bool keep_alive = false;
  bool head_only = false;  // the length is said, the body is not
  bool http10 = false;     // the client speaks HTTP/1.0
  // The body follows piece by piece: chunked, but for HTTP/1.0.
  bool streamed = false;
  absl::Time now;
};
HttpWireResponse EncodeResponse(HttpResponse response, const WireForm& form);
// The header as it is sent, with the empty line behind it.
std::string HeaderText(const HttpWireResponse& response);

// Why a request is refused for what its header says of the protocol: no single
// Host, a Transfer-Encoding other than chunked. The connection has to end then:
// it is not known where the body does.
std::optional<HttpResponse> RefusalOfHeader(const HttpWireRequest& message);

// Whether it is the client's bytes that are wrong, and what to tell it then.
bool IsParseError(boost::system::error_code error);
HttpResponse ParseErrorResponse(boost::system::error_code error,
                                size_t header_bytes_max,
                                uint64_t body_bytes_max);
absl::Status BodyTooLarge(uint64_t body_bytes_max);

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_HTTP_MESSAGES_H_
