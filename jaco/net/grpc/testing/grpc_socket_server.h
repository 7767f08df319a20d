// Runs GrpcSession on local sockets, for tests with third-party clients and for
// benchmarks. It uses one thread, an epoll loop, and one write per connection
// and iteration.

#ifndef JACO_NET_GRPC_TESTING_GRPC_SOCKET_SERVER_H_
#define JACO_NET_GRPC_TESTING_GRPC_SOCKET_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "jaco/net/grpc/grpc_session.h"

namespace jaco::net {

class GrpcSocketServer {
 public:
  using Serve = std::function<void(GrpcEvent event, GrpcSession* session)>;

  // Listens on 127.0.0.1 at a port chosen by the kernel. `options` must outlive
  // the server.
  GrpcSocketServer(const GrpcSessionOptions* options, Serve serve);
  ~GrpcSocketServer();
  GrpcSocketServer(const GrpcSocketServer&) = delete;
  GrpcSocketServer& operator=(const GrpcSocketServer&) = delete;

  uint16_t port() const { return port_; }

  // Waits up to `timeout_ms` for client activity and serves all ready clients.
  void Turn(int timeout_ms);

  uint64_t reads() const { return reads_; }
  uint64_t writes() const { return writes_; }

 private:
  struct Connection;

  void Accept();
  void Read(Connection* connection);
  void Write(Connection* connection);
  void Watch(const Connection& connection, int operation) const;

  const GrpcSessionOptions* const options_;
  const Serve serve_;
  int listener_ = -1;
  int epoll_ = -1;
  uint16_t port_ = 0;
  std::map<int, std::unique_ptr<Connection>> connections_;  // by socket
  std::vector<char> in_;
  std::string out_;
  uint64_t reads_ = 0;
  uint64_t writes_ = 0;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_TESTING_GRPC_SOCKET_SERVER_H_
