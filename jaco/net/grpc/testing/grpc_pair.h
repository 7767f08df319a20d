// A gRPC client and server connected in memory, for tests.

#ifndef JACO_NET_GRPC_TESTING_GRPC_PAIR_H_
#define JACO_NET_GRPC_TESTING_GRPC_PAIR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/net/grpc/grpc_client_session.h"
#include "jaco/net/grpc/grpc_session.h"

namespace jaco::net {

// The server has two methods: /test.Service/Unary (number 1) and the
// client-streaming /test.Service/Stream (number 2). Bytes are delivered in
// pieces of random size.
class GrpcPair {
 public:
  explicit GrpcPair(uint64_t seed = 1);

  // Deliver all pending bytes to the other side and return the resulting
  // events.
  std::vector<GrpcEvent> ToServer();
  std::vector<GrpcClientEvent> ToClient();

  struct Frame {
    uint8_t type = 0;
    uint8_t flags = 0;
    int32_t stream = 0;
    friend bool operator==(const Frame&, const Frame&) = default;
  };
  static std::vector<Frame> FramesIn(absl::string_view bytes);
  // Returns the frames that the next ToClient will deliver.
  std::vector<Frame> FramesToClient();

  // Runs until the call has ended, echoing the requests of unary calls. Returns
  // the end event, which also holds the last message.
  GrpcClientEvent EndOf(int32_t stream);
  GrpcClientEvent EndOfCall(absl::string_view path) {
    return EndOf(client.Call(path, "request"));
  }

  Prng prng;
  GrpcSessionOptions options;
  GrpcSession server;
  GrpcClientSession client;

 private:
  template <typename Session>
  void Deliver(absl::string_view bytes, Session* session);
  void Collect();

  std::string to_client_;
  std::map<int32_t, std::string> messages_;
  std::map<int32_t, GrpcClientEvent> ends_;
};

}  // namespace jaco::net

#endif  // JACO_NET_GRPC_TESTING_GRPC_PAIR_H_
