// A simulated client of the HTTP API.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_API_CLIENT_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_API_CLIENT_H_

#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class World;

struct ApiRequest {
  std::string method = "GET";
  std::string target;  // The path and the query.
  std::string body = {};
  std::string content_type = {};
  // If true, the request goes to the local socket, which needs no token.
  bool local = true;
  std::string token = {};
  // Sends the token in X-Nomad-Token rather than in Authorization.
  bool as_nomad = false;
  Duration timeout = Seconds(5);
};

struct ApiResponse {
  int status = 0;
  std::map<std::string, std::string> headers;  // The names are in lower case.
  std::string body;
};

// Makes one request at a time. Callbacks never run within Call, and may start
// the next request.
class ApiClient {
 public:
  // An error means that no complete response arrived, so the request may or may
  // not take effect.
  using Done = absl::AnyInvocable<void(absl::StatusOr<ApiResponse>)>;
  using OnBytes = absl::AnyInvocable<void(absl::string_view)>;

  // `world` must outlive the client. `track` names the client in the trace.
  ApiClient(World& world, std::string track);
  ~ApiClient();

  // Requires !busy(). If `on_bytes` is set, it receives a streamed body piece
  // by piece, and the response has no body.
  void Call(NodeNumber server, ApiRequest request, Done done,
            OnBytes on_bytes = nullptr);
  // Abandons the request, if any. Its callbacks do not run.
  void Cancel();
  bool busy() const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_API_CLIENT_H_
