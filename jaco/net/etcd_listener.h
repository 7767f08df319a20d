// Serves etcd's clients: gRPC and HTTP/1.1 on one port, also behind TLS.

#ifndef JACO_NET_ETCD_LISTENER_H_
#define JACO_NET_ETCD_LISTENER_H_

#include <boost/asio/ssl/context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/logger.h"
#include "jaco/net/etcd_wire.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace jaco::net {

// Loop thread.
class EtcdListener {
 public:
  // With one more the newest is closed. Kubernetes has dozens a server. A
  // process that may open few files takes fewer.
  static constexpr size_t kConnectionsMax = 16'384;
  // A server that cannot open a file of its log stops. So clients leave it so
  // many files, or three quarters where it may have few.
  static constexpr size_t kFilesForServer = 2048;

  // `context` and `logger` are borrowed; all calls of `backend` are cancelled
  // before the listener is gone.
  EtcdListener(boost::asio::io_context& context, Logger* logger,
               EtcdBackend backend);
  // Closes every connection.
  ~EtcdListener();
  EtcdListener(const EtcdListener&) = delete;
  EtcdListener& operator=(const EtcdListener&) = delete;

  // Serves `host_port` (port 0: any), behind TLS if that is wanted, and returns
  // the port. Errors are those of net::Listen.
  absl::StatusOr<uint16_t> Listen(absl::string_view host_port, bool tls);

  // For connections from now on; those behind TLS are closed before.
  void UseTls(std::shared_ptr<boost::asio::ssl::context> tls);

  // Takes no more connections and calls. Calls that go on after a moment, as
  // watches do, are cut off: their clients turn to another server. `done` runs
  // when no connection is left. Once.
  void Finish(absl::AnyInvocable<void()> done);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace jaco::net

#endif  // JACO_NET_ETCD_LISTENER_H_
