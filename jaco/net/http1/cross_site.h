// Protects the API from requests that other websites make a browser send.

#ifndef JACO_NET_HTTP1_CROSS_SITE_H_
#define JACO_NET_HTTP1_CROSS_SITE_H_

#include "absl/status/status.h"
#include "jaco/net/http1/http_connection.h"

namespace jaco::net {

// Returns permission_denied if a page of another origin sent the connection's
// current request, unless it only follows a link to the web UI. Browsers add
// cached passwords to such requests, and a forwarded unix socket needs none.
absl::Status CheckSameOrigin(const HttpConnection& request);

// Returns permission_denied if a browser addressed the request to a DNS name
// other than localhost. Without TLS, the owner of any name can point it to a
// local port and so become the same origin (DNS rebinding).
absl::Status CheckNotRebound(const HttpConnection& request);

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_CROSS_SITE_H_
