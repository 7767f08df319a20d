// Serves the requests of one HTTP/2 connection that are not gRPC calls.

#ifndef JACO_KV_ETCD_WIRE_HTTP2_GATEWAY_H_
#define JACO_KV_ETCD_WIRE_HTTP2_GATEWAY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "jaco/kv/etcd/wire/etcd_protocol.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::net {

// Must be used on the event loop thread.
class Http2Gateway {
 public:
  // `session` and `backend` must outlive this object. `on_answer` is called
  // whenever the session has new data to send.
  Http2Gateway(GrpcSession* session, const EtcdBackend* backend,
               std::function<void()> on_answer);
  // Cancels all open requests.
  ~Http2Gateway();

  // Handles one event of the session. Ignores events of gRPC calls.
  void Serve(const GrpcEvent& event);
  // Resumes streams that were paused by backpressure. Call it after the session
  // has sent data.
  void OnDrained();

 private:
  class Stream;

  void DropFinished();

  GrpcSession* const session_;
  const EtcdBackend* const backend_;
  const std::function<void()> on_answer_;
  // Streams whose response is complete. They are destroyed later, because they
  // finish inside their handler.
  std::vector<int32_t> finished_;
  std::map<int32_t, std::unique_ptr<Stream>> streams_;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_WIRE_HTTP2_GATEWAY_H_
