// The client's side of the JSON gateway. It is built on protobuf's JSON
// printer, and shares no code with jaco/kv/proto/gateway_json.h.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_GATEWAY_CODEC_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_GATEWAY_CODEC_H_

#include <string>

#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::sim::etcd_wire {

// Returns one of the method's paths, or an empty string if it has none.
std::string GatewayPath(const etcd::Method& method, Prng& prng);
// Returns one of the many encodings of `request` that the gateway must accept.
std::string RequestJson(const google::protobuf::Message& request, Prng& prng);

// These return what etcd's gateway responds with.
std::string ResponseJson(const google::protobuf::Message& response);
std::string ErrorJson(const absl::Status& error, bool is_stream);
int HttpStatusOf(absl::StatusCode code);

// Returns true if both texts are JSON and have the same value.
bool IsSameJson(const std::string& a, const std::string& b);

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_GATEWAY_CODEC_H_
