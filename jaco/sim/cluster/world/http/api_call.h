// A request of an ApiClient on its way to a server and back.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_API_CALL_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_API_CALL_H_

#include <functional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim {

// The callbacks run in events of the world. They do nothing once the client has
// abandoned the call.
struct ApiCall {
  ApiRequest request;
  // Receives the pieces of a streamed body.
  std::function<void(absl::string_view)> on_bytes;
  std::function<void(absl::StatusOr<ApiResponse>)> done;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_API_CALL_H_
