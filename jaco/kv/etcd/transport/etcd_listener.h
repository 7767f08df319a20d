// Serves etcd clients with gRPC and HTTP on one port, optionally over TLS.

#ifndef JACO_KV_ETCD_TRANSPORT_ETCD_LISTENER_H_
#define JACO_KV_ETCD_TRANSPORT_ETCD_LISTENER_H_

#include <boost/asio/ssl/context.hpp>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/base/logger.h"
#include "jaco/kv/etcd/etcd_endpoint.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace jaco::net {

// Must be used on the event loop thread.
class EtcdListener {
 public:
  // The maximum number of connections; further connections are closed.
  // Kubernetes opens dozens per server. The effective limit is lower if the
  // process has a low open file limit.
  static constexpr size_t kConnectionsMax = 16'384;
  // The number of file descriptors that client connections must leave for the
  // rest of the server, which stops if it cannot open a log file. At most three
  // quarters of the open file limit are reserved.
  static constexpr size_t kFilesForServer = 2048;

  // `context` and `logger` must outlive the listener. All calls to `backend`
  // are cancelled before the listener is destroyed.
  EtcdListener(boost::asio::io_context& context, Logger* logger,
               EtcdBackend backend);
  // Closes every connection.
  ~EtcdListener();
  EtcdListener(const EtcdListener&) = delete;
  EtcdListener& operator=(const EtcdListener&) = delete;

  // Listens at `endpoint` and returns its URL. Port 0 picks a free port. Fails
  // with the errors of net::Listen and UnixListener::Open.
  absl::StatusOr<std::string> Listen(EtcdEndpoint endpoint);

  // Sets the TLS context for new connections. Until it is set, TLS connections
  // are closed.
  void UseTls(std::shared_ptr<boost::asio::ssl::context> tls);

  // Stops accepting connections and calls, and finishes the accepted calls.
  // Streams such as watches are cut off so that their clients switch to another
  // server. Calls `done` when no connection is left. Call it only once.
  void Finish(absl::AnyInvocable<void()> done);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_ETCD_LISTENER_H_
