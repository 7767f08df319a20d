// A TCP port on which Raft and the API accept connections together.

#ifndef JACO_NET_PEER_SHARED_PORT_H_
#define JACO_NET_PEER_SHARED_PORT_H_

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/logger.h"
#include "jaco/net/peer/client_hello.h"
#include "jaco/net/tcp_listen.h"

namespace jaco::net {

// Peeks at each connection's ClientHello, and passes the socket on with nothing
// read. Must be used on the thread that runs `context`.
class SharedPort {
 public:
  // The limit of connections that have not sent their ClientHello yet. A new
  // one replaces the oldest.
  static constexpr size_t kPendingMax = 64;
  using Handler = absl::AnyInvocable<void(PortProtocol, TcpSocket)>;

  // `context` and `logger` must outlive this object. `handler` is not called
  // after its destruction.
  SharedPort(boost::asio::io_context& context, Logger* logger, Handler handler);
  ~SharedPort();
  SharedPort(const SharedPort&) = delete;
  SharedPort& operator=(const SharedPort&) = delete;

  // Returns the port, or an error of net::Listen.
  absl::StatusOr<uint16_t> Listen(absl::string_view host_port);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_SHARED_PORT_H_
