// Carries the calls of one gRPC connection to the service, and the answers
// back.
//
//   session.Feed(bytes);
//   calls.Serve();
//   session.Drain(limit, &out);  // once a turn, also after later answers
//   calls.OnDrained();

#ifndef JACO_SERVER_ETCD_GRPC_CALLS_H_
#define JACO_SERVER_ETCD_GRPC_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "jaco/net/sansio/grpc/grpc_session.h"
#include "jaco/server/etcd/call.h"
#include "jaco/server/etcd/etcd_service.h"

namespace jaco::server {

// For sessions whose calls a GrpcCalls serves.
net::GrpcSessionOptions EtcdSessionOptions();

// Loop thread.
class GrpcCalls {
 public:
  // A stream whose client has so many bytes to read gets no further events.
  static constexpr size_t kUnreadBytesMax = size_t{1} << 20;

  // `session` and `service` outlive this. `certificate_name` is the common name
  // of the client's certificate; empty: there is none. `on_answer` runs
  // whenever the session was given something to send.
  GrpcCalls(net::GrpcSession* session, CallSource* service,
            std::string certificate_name,
            std::function<void()> on_answer = nullptr);
  // Cancels the calls that are open.
  ~GrpcCalls();
  GrpcCalls(const GrpcCalls&) = delete;
  GrpcCalls& operator=(const GrpcCalls&) = delete;

  // Takes on all that the session has to report.
  void Serve();
  // The session has sent something: streams may have room again.
  void OnDrained();

 private:
  class Stream;

  void Serve(const net::GrpcEvent& event);
  void Begin(const net::GrpcEvent& event);
  void Receive(int32_t stream, const std::string& message);

  net::GrpcSession* const session_;
  CallSource* const service_;
  const std::string certificate_name_;
  const std::function<void()> on_answer_;
  std::map<int32_t, std::unique_ptr<Stream>> streams_;  // with an open call
  std::vector<int32_t>
      full_;  // streams that were told to wait; some have ended
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_GRPC_CALLS_H_
