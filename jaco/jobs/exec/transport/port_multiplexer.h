// Carries many TCP connections over the input and output of one exec session.
// The client and the node each run one end. Every connection has its own
// window, so a slow reader holds up no other connection. The protocol is in
// docs/internals/formats.md.

#ifndef JACO_JOBS_EXEC_TRANSPORT_PORT_MULTIPLEXER_H_
#define JACO_JOBS_EXEC_TRANSPORT_PORT_MULTIPLEXER_H_

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::jobs {

inline constexpr size_t kForwardedConnectionsMax = 256;
// The most data of one connection that the other end has yet to deliver.
inline constexpr uint32_t kForwardWindowBytes = 256 << 10;

struct SocketAddress {
  // Returns nullopt unless `host` is an IPv4 or IPv6 address.
  static std::optional<SocketAddress> Parse(const std::string& host,
                                            uint16_t port);
  const sockaddr* get() const {
    return reinterpret_cast<const sockaddr*>(&storage);
  }

  sockaddr_storage storage = {};
  socklen_t size = 0;
};

struct MultiplexerOptions {
  env::Descriptor in, out;  // From and to the other end.
  // The client has a listening socket for each port.
  std::vector<env::Descriptor> listeners = {};
  // The node has the addresses of each port, and tries them in order.
  std::vector<std::vector<SocketAddress>> targets = {};
  // Tells the client that the node accepts connections.
  std::function<void()> on_ready = [] {};
  // Tells the client why a connection to the port with this index failed.
  std::function<void(size_t, absl::string_view)> on_failure =
      [](size_t, absl::string_view) {};
};

// Blocks until the other end is gone, and then resets all connections. Fails if
// the other end breaks the protocol. SIGPIPE must be blocked or ignored.
absl::Status RunPortMultiplexer(MultiplexerOptions options);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_TRANSPORT_PORT_MULTIPLEXER_H_
