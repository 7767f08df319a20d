// The methods of the etcd API with their paths, message types and streaming
// modes, read from the descriptors of the .proto files here.

#ifndef JACO_KV_PROTO_METHODS_H_
#define JACO_KV_PROTO_METHODS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"

namespace jaco::etcd {

struct Method {
  int number = 0;  // index in Methods()
  // Describes the method: input_type() and output_type() are its message types,
  // and client_streaming() and server_streaming() say which side may send
  // several messages.
  const google::protobuf::MethodDescriptor* descriptor = nullptr;
  std::string grpc_path;  // "/etcdserverpb.KV/Range"
  // Paths such as "/kv/range", relative to /v3 and its older aliases. Empty for
  // a gRPC-only method.
  std::vector<std::string> gateway_paths;
};

// Returns all methods, in the same order in every run. The result has static
// lifetime.
absl::Span<const Method> Methods();

// Returns the method at a gRPC path, or kUnimplemented with grpc-go's message.
absl::StatusOr<const Method*> FindGrpcMethod(absl::string_view path);

// Returns the method at a gateway path such as "/v3/kv/range", or null. /v3beta
// and /v3alpha are aliases of /v3.
const Method* FindGatewayMethod(absl::string_view path);

// Returns an empty message of `type`.
std::unique_ptr<google::protobuf::Message> NewMessage(
    const google::protobuf::Descriptor* type);

// Parses a gRPC request, ignoring unknown fields. Returns kInternal with
// grpc-go's message if `bytes` are invalid.
absl::Status ParseRequest(absl::string_view bytes,
                          google::protobuf::Message* request);

}  // namespace jaco::etcd

#endif  // JACO_KV_PROTO_METHODS_H_
