#ifndef JACO_NET_HTTP_HTTP2_SOCKET_H_
#define JACO_NET_HTTP_HTTP2_SOCKET_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/net/http/http_client.h"

namespace jaco::net {

// A blocking client connection that carries the bytes of HTTP/2, with or
// without TLS. It is implemented in http_client.cc.
class Http2Socket {
 public:
  explicit Http2Socket(HttpRemote remote);
  ~Http2Socket();
  Http2Socket(const Http2Socket&) = delete;
  Http2Socket& operator=(const Http2Socket&) = delete;

  // Connects if necessary, sends `bytes`, and returns the next bytes from the
  // server. Has the errors of CallRemote, after which the socket is unusable.
  absl::StatusOr<std::string> Exchange(absl::string_view bytes,
                                       absl::Duration timeout);
  // Returns HOST:PORT.
  const std::string& name() const { return name_; }

 private:
  const HttpRemote remote_;
  const std::string name_;
  std::unique_ptr<OpenRemote> open_;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP_HTTP2_SOCKET_H_
