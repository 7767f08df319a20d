#include "jaco/net/http1/cross_site.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/net/api/host_names.h"

namespace jaco::net {
namespace {

bool IsFromOwnOrigin(const HttpConnection& request) {
  const absl::string_view site = request.field("Sec-Fetch-Site");
  if (!site.empty()) return site == "same-origin" || site == "none";
  if (!request.has_field("Origin")) return true;
  absl::string_view origin = request.field("Origin");
  if (!absl::ConsumePrefix(&origin, "https://") &&
      !absl::ConsumePrefix(&origin, "http://")) {
    return false;
  }
  // A page cannot set X-Forwarded-Host on a request to another origin.
  return !origin.empty() &&
         (absl::EqualsIgnoreCase(origin, request.field("Host")) ||
          absl::EqualsIgnoreCase(origin, request.field("X-Forwarded-Host")));
}

std::string RequestedHostName(const HttpConnection& request) {
  absl::string_view host = request.field("Host");
  const char end = absl::ConsumePrefix(&host, "[") ? ']' : ':';
  return absl::AsciiStrToLower(host.substr(0, host.find(end)));
}

// Other clients of a unix socket send arbitrary host names. A script can change
// its User-Agent in some browsers, but never its Connection field.
bool MayBeBrowser(const HttpConnection& request, absl::string_view host) {
  const bool is_domain =
      absl::StrContains(host, '.') && !absl::StrContains(host, '%');
  return request.has_field("Origin") ||
         absl::StartsWith(request.field("User-Agent"), "Mozilla/") ||
         (is_domain &&
          absl::EqualsIgnoreCase(request.field("Connection"), "keep-alive"));
}

}  // namespace

absl::Status CheckSameOrigin(const HttpConnection& request) {
  const bool is_link =
      (request.method() == "GET" || request.method() == "HEAD") &&
      !request.has_field("Upgrade") &&
      !absl::StartsWith(request.target(), "/v1/");
  if (is_link || IsFromOwnOrigin(request)) return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   "cross-site requests are refused; a reverse proxy must keep "
                   "the Host header or set X-Forwarded-Host");
}

absl::Status CheckNotRebound(const HttpConnection& request) {
  const std::string host = RequestedHostName(request);
  if (host == "localhost" || !MayBeBrowser(request, host) ||
      cmd::IsAddress(host)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kPermissionDenied,
      "this listener needs no token, so a browser must address it as localhost "
      "or by IP address; `jaco ui` prints an HTTPS link");
}

}  // namespace jaco::net
