#ifndef JACO_OPS_CLI_GRPC_CHANNEL_H_
#define JACO_OPS_CLI_GRPC_CHANNEL_H_

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/net/grpc/grpc_client_session.h"
#include "jaco/net/http/http2_socket.h"
#include "jaco/net/http/http_client.h"

namespace jaco::cmd {

// A blocking gRPC connection to etcd for one call or batch at a time.
class GrpcChannel {
 public:
  explicit GrpcChannel(const net::HttpRemote& remote)
      : socket_(remote), scheme_(remote.tls ? "https" : "http") {}

  // Starts a call of `method`, such as "KV/Range". `token` may be empty.
  void Begin(absl::string_view method, const google::protobuf::Message& request,
             const std::string& token);
  // Tells the server that the call has no further requests.
  void EndRequests() { session_.HalfClose(stream_); }
  // Reads the next response, and returns false at the end of the call. Returns
  // the call's error, or kUnavailable if the connection fails or is silent for
  // `timeout`.
  absl::StatusOr<bool> Next(google::protobuf::Message* response,
                            absl::Duration timeout);
  // Makes concurrent unary calls with the serialized `requests`. Returns their
  // responses in the same order, or the first error.
  absl::StatusOr<std::vector<std::string>> CallAll(
      absl::string_view method, const std::vector<std::string>& requests,
      const std::string& token, absl::Duration timeout);

 private:
  int32_t OpenStream(absl::string_view method, const std::string& token);
  absl::Status Receive(absl::Duration timeout);

  net::Http2Socket socket_;
  const std::string scheme_;
  net::GrpcClientSession session_;
  int32_t stream_ = 0;
  std::deque<net::GrpcClientEvent> events_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_GRPC_CHANNEL_H_
