// The limits of an HTTP server.

#ifndef JACO_NET_HTTP1_HTTP_SERVER_OPTIONS_H_
#define JACO_NET_HTTP1_HTTP_SERVER_OPTIONS_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/env/clock.h"
#include "jaco/net/http1/request_memory.h"

namespace jaco::net {

class RegionGateway;
class RouteTable;

struct HttpServerOptions {
  // Tells the limits, permissions and error format of each path. Must outlive
  // the server. If null, all paths have the defaults.
  const RouteTable* routes = nullptr;
  // Must outlive the server. If null, no request is forwarded.
  RegionGateway* regions = nullptr;
  // The version in the Server field of responses. Must outlive the server.
  absl::string_view version = kVersion;
  // The clock of the rate limits on failed authentication and on log messages.
  // Must outlive the server. If null, the system's monotonic clock is used.
  const env::Clock* rate_limit_clock = nullptr;
  size_t header_bytes_max = 16 << 10;
  size_t body_bytes_max = 1 << 20;
  // Instead of it, for callers of a route with a value: 4 MiB in base64.
  size_t value_bytes_max = 6 << 20;
  // Of those who say nothing of themselves, where they need not.
  size_t stranger_body_bytes_max = 64 << 10;
  // Instead of both, for privileged callers of an archive route; the time is
  // also that of the answer. One of them at a time; others get a 429.
  size_t archive_bytes_max = size_t{256} << 20;
  Duration archive_timeout = Seconds(300);
  // When there is one more, a stranger's goes, of the address that has the most
  // of them, or else the one that has been idle for longest.
  size_t connections_max = 256;
  // Strangers have no more of them, however many there may be.
  size_t strangers_max = 256;
  // Of one address, before it is known who they are; the oldest goes.
  size_t strangers_of_one_max = 64;
  Duration handshake_timeout = Seconds(5);  // of TLS
  Duration idle_timeout = Seconds(75);      // between requests
  Duration header_timeout = Seconds(5);     // first byte to last of a header
  Duration request_timeout = Seconds(10);   // end of the header to last byte
  Duration reply_timeout = Seconds(30);     // the handler's; then 504
  Duration write_timeout = Seconds(10);
  // Of an answer that comes piece by piece: after so long without one.
  Duration heartbeat_interval = Seconds(5);
  // How long the rest of a refused request is read and thrown away, so that the
  // client gets to see the answer.
  Duration linger_timeout = Seconds(2);
  RequestMemoryLimits request_memory = {};  // Archives do not count.
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_SERVER_OPTIONS_H_
