#include "jaco/net/http/http_messages.h"

#include <boost/beast/http/error.hpp>
#include <boost/beast/http/field.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/route_table.h"
#include "jaco/server/basic_scheme.h"

namespace jaco::net {
namespace {

namespace beast = boost::beast;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr unsigned kHttp11 = 11;

absl::string_view View(beast::string_view text) {
  return absl::string_view(text.data(), text.size());
}

beast::string_view Beast(absl::string_view text) {
  return beast::string_view(text.data(), text.size());
}

HttpResponse WithStatus(int status, ErrorCode code, absl::string_view message) {
  HttpResponse response = ErrorResponse(MakeError(code, message));
  response.status = status;
  return response;
}

}  // namespace

HttpRequest RequestOf(const HttpWireRequest& message) {
  return {.method = View(message.method_string()),
          .target = TargetOf(message),
          .body = message.body(),
          .wants_json =
              absl::StrContains(View(message[http::field::accept]), "json"),
          .content_type = View(message[http::field::content_type]),
          .of_nomad = message.count("X-Nomad-Token") > 0};
}

absl::string_view TargetOf(const HttpWireRequest& message) {
  const absl::string_view target = View(message.target());
  for (const absl::string_view scheme : {"http://", "https://"}) {
    if (!absl::StartsWithIgnoreCase(target, scheme)) continue;
    const size_t path = target.find_first_of("/?", scheme.size());
    return path == target.npos ? "/" : target.substr(path);
  }
  return target;
}

absl::string_view TokenOf(const HttpWireRequest& message) {
  const absl::string_view nomads =
      absl::StripAsciiWhitespace(View(message["X-Nomad-Token"]));
  if (!nomads.empty()) return nomads;
  absl::string_view header = View(message[http::field::authorization]);
  if (header.empty())
    return absl::StripAsciiWhitespace(View(message["X-Consul-Token"]));
  constexpr absl::string_view kScheme = "bearer ";
  if (absl::StartsWithIgnoreCase(header, kScheme)) {
    header.remove_prefix(kScheme.size());
  } else if (!server::IsBasic(header)) {
    return "";
  }
  return absl::StripAsciiWhitespace(header);
}

ClientTraits AskerOf(const HttpWireRequest& message) {
  const HttpRequest request = RequestOf(message);
  return {.wants_json = request.wants_json,
          .shows_token = !TokenOf(message).empty(),
          .of_nomad = request.of_nomad};
}

bool AwaitsContinue(const HttpWireRequest& message) {
  // A client of HTTP/1.0 would take it for the answer (RFC 9110 §10.1.1).
  return message.version() >= kHttp11 &&
         absl::EqualsIgnoreCase(View(message[http::field::expect]),
                                "100-continue");
}

HttpWireResponse EncodeResponse(HttpResponse response, const WireForm& form) {
  HttpWireResponse wire(static_cast<http::status>(response.status), kHttp11);
  wire.set(http::field::server, Beast(absl::StrCat("jacod/", kVersion)));
  wire.set(http::field::date,
           Beast(absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", form.now,
                                  absl::UTCTimeZone())));
  // Caches do not see that an answer depends on X-Nomad-Token, and would give
  // it to those who have none.
  wire.set(http::field::cache_control, "no-store");
  if (!response.body.empty() || form.streamed) {
    wire.set(http::field::content_type, Beast(response.content_type));
  }
  if (!response.digest.empty()) wire.set("Digest", Beast(response.digest));
  if (!response.allow.empty()) {
    wire.set(http::field::allow, Beast(response.allow));
  }
  if (response.status == 401) {
    wire.set(http::field::www_authenticate, "Bearer realm=\"jaco\"");
    wire.insert(http::field::www_authenticate,
                "Basic realm=\"jaco\", charset=\"UTF-8\"");
  }
  if (response.retry_after_seconds > 0) {
    wire.set(http::field::retry_after,
             Beast(absl::StrCat(response.retry_after_seconds)));
  }
  for (const auto& [name, value] : response.headers) {
    wire.set(Beast(name), Beast(value));
  }
  wire.keep_alive(form.keep_alive);
  // An HTTP/1.0 client that is not told so waits for the end of the connection.
  if (form.keep_alive && form.http10) {
    wire.set(http::field::connection, "keep-alive");
  }
  if (form.streamed) {
    // From nginx a client would get nothing until some kilobytes have come.
    wire.set("X-Accel-Buffering", "no");
    if (!form.http10) wire.set(http::field::transfer_encoding, "chunked");
    return wire;
  }
  wire.body() = std::move(response.body);
  wire.prepare_payload();
  // The length is that of the body which is not sent (RFC 9110 §9.3.2).
  if (form.head_only) wire.body().clear();
  return wire;
}

std::string HeaderText(const HttpWireResponse& response) {
  std::ostringstream text;
  text << response.base();
  return text.str();
}

std::optional<HttpResponse> RefusalOfHeader(const HttpWireRequest& message) {
  const size_t hosts = message.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && message.version() >= kHttp11)) {
    return WithStatus(400, ErrorCode::kParseFailed,
                      "a request must have exactly one Host header");
  }
  if (message.count(http::field::transfer_encoding) == 0) return std::nullopt;
  if (message.version() < kHttp11) {
    return WithStatus(400, ErrorCode::kParseFailed,
                      "HTTP/1.0 does not support Transfer-Encoding");
  }
  const absl::string_view coding =
      View(message[http::field::transfer_encoding]);
  if (message.count(http::field::transfer_encoding) == 1 &&
      absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(coding), "chunked")) {
    return std::nullopt;
  }
  return WithStatus(501, ErrorCode::kValidationFailed,
                    "the only supported Transfer-Encoding is chunked");
}

bool IsParseError(error_code error) {
  static const auto& category =
      http::make_error_code(http::error::bad_method).category();
  return error.category() == category && error != http::error::end_of_stream &&
         error != http::error::partial_message;
}

HttpResponse ParseErrorResponse(error_code error, size_t header_bytes_max,
                                uint64_t body_bytes_max) {
  if (error == http::error::body_limit) {
    return ErrorResponse(BodyTooLarge(body_bytes_max));
  }
  if (error == http::error::header_limit ||
      error == http::error::buffer_overflow) {
    return WithStatus(
        431, ErrorCode::kTooLarge,
        absl::StrCat("the header is larger than ", header_bytes_max, " bytes"));
  }
  return WithStatus(400, ErrorCode::kParseFailed,
                    absl::StrCat("not an HTTP request: ", error.message()));
}

absl::Status BodyTooLarge(uint64_t body_bytes_max) {
  return MakeError(
      ErrorCode::kTooLarge,
      absl::StrCat("the body is larger than ", body_bytes_max, " bytes"));
}

}  // namespace jaco::net
