// The client's side of gRPC over HTTP/2. It shares no code with jaco/net/grpc.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_GRPC_CODEC_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_GRPC_CODEC_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"

namespace jaco::sim::etcd_wire {

// Returns `message` with its length prefix. `flag` is 1 if it is compressed.
std::string Framed(absl::string_view message, char flag = 0);
// Removes the first message from `body`. Returns nullopt if it is incomplete or
// compressed.
std::optional<std::string> TakeFramed(std::string& body);
// At level 0, the size of the result does not depend on the version of zlib.
std::string Gzip(absl::string_view bytes, int level);
// Returns a value for grpc-timeout in a random unit. Rounds `timeout` up if no
// unit can express it.
std::string TimeoutField(Duration& timeout, Prng& prng);

Exchange GrpcRequest(std::string path, std::string body);
// Returns the status of a complete and valid gRPC response, or else nullopt.
std::optional<absl::Status> GrpcStatusOf(const Exchange& exchange);

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_GRPC_CODEC_H_
