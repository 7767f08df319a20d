// Converts between an HttpConnection and the API's requests and responses.

#ifndef JACO_NET_HTTP1_HTTP_MESSAGES_H_
#define JACO_NET_HTTP1_HTTP_MESSAGES_H_

#include <memory>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/api/route.h"
#include "jaco/net/http1/http_connection.h"

namespace jaco::net {

// Returns views of the connection's current request.
HttpRequest RequestOf(const HttpConnection& connection);
// Returns the token in X-Nomad-Token, Authorization or X-Consul-Token, in this
// order, or an empty string. For the Basic scheme, returns the whole field.
absl::string_view TokenOf(const HttpConnection& connection);
ClientTraits AskerOf(const HttpConnection& connection);

// Returns `error` in the error format of jaco's API.
HttpResponse RequestErrorResponse(const HttpRequestError& error);

// Sends `response` with the API's header fields. If the response has a stream,
// sends only the header and returns the stream, after which the connection will
// close. Otherwise returns null.
std::unique_ptr<BodyStream> SendApiResponse(HttpResponse response,
                                            absl::Time now,
                                            absl::string_view version,
                                            HttpConnection* connection);

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_MESSAGES_H_
