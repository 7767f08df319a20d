// Reads what concerns other regions from the request of an HttpConnection.

#ifndef JACO_JACO_NET_HTTP1_REGION_REQUESTS_H_
#define JACO_JACO_NET_HTTP1_REGION_REQUESTS_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/net/http1/http_connection.h"
#include "jaco/net/http1/http_server_options.h"
#include "jaco/net/http1/region_gateway.h"

namespace jaco::net {

// Returns true if the request is kRegionLinkRequest or an equivalent.
bool IsRegionLinkUpgrade(const HttpConnection& connection);

// Returns the region that must serve the request, or an empty string for this
// one.
std::string DestinationOf(const HttpServerOptions& options,
                          const HttpConnection& connection);

// Returns true if the header announces a body of at most `bytes_max` bytes.
bool HasBodyUpTo(const HttpConnection& connection, size_t bytes_max);

ForwardedRequest ForwardedRequestOf(const HttpConnection& connection,
                                    absl::string_view token);

// Returns the error for a request without a token on the unix socket that must
// go to `region`. Access to a host gives no permissions in other regions.
absl::Status SocketNeedsToken(absl::string_view region);

}  // namespace jaco::net

#endif  // JACO_JACO_NET_HTTP1_REGION_REQUESTS_H_
