// Connects the calls of one gRPC connection to the service.
//
//   session.Feed(bytes);
//   for (const GrpcEvent& event : session.TakeEvents()) calls.Serve(event);
//   session.Drain(limit, &out);  // once per loop iteration with responses
//   calls.OnDrained();

#ifndef JACO_KV_ETCD_GRPC_CALLS_H_
#define JACO_KV_ETCD_GRPC_CALLS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/etcd_service.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::server {

// Returns the options for a session that GrpcCalls serves.
net::GrpcSessionOptions EtcdSessionOptions();

// Must be used on the event loop thread.
class GrpcCalls {
 public:
  // `session` and `service` must outlive this object. `certificate_name` is the
  // common name of the client certificate, or empty. `on_answer` is called
  // whenever the session has new data to send.
  GrpcCalls(net::GrpcSession* session, CallSource* service,
            std::string certificate_name,
            std::function<void()> on_answer = nullptr);
  // Cancels all open calls.
  ~GrpcCalls();
  GrpcCalls(const GrpcCalls&) = delete;
  GrpcCalls& operator=(const GrpcCalls&) = delete;

  // Handles one event. Ignores events of streams that are not gRPC calls.
  void Serve(const net::GrpcEvent& event);
  // Resumes streams that were paused by backpressure. Call it after the session
  // has sent data.
  void OnDrained();

 private:
  class Stream;

  void Begin(const net::GrpcEvent& event);
  void Receive(int32_t stream, const std::string& message);

  net::GrpcSession* const session_;
  CallSource* const service_;
  const std::string certificate_name_;
  const std::function<void()> on_answer_;
  std::map<int32_t, std::unique_ptr<Stream>> streams_;  // open calls only
  std::vector<int32_t> full_;  // paused streams; may include finished ones
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_GRPC_CALLS_H_
