// Lets servers that share a bootstrap key find each other.

#ifndef JACO_CLUSTER_FORMATION_FORMATION_API_H_
#define JACO_CLUSTER_FORMATION_FORMATION_API_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// `jaco server join`: makes servers that share a bootstrap key known to each
// other.
struct JoinServersRequest {
  std::vector<std::string> addresses;  // host:port of their APIs
};
struct JoinServersResponse {
  uint64_t num_joined = 0;  // number of servers that responded
  std::string error;        // set only if no server responded
};

// See bootstrap.proto.
class HelloRequest;
class HelloResponse;

// Must be used on the event loop thread.
class FormationApi : public Service {
 public:
  static constexpr absl::string_view kName = "formation";

  // Responds to another server. Fails with permission_denied unless the caller
  // has the bootstrap key, and with rate_limited if its address requests too
  // many join tokens. Also fails with config_mismatch, conflict,
  // validation_failed or an error of JoinApi::IssueToken.
  virtual void Hello(const Caller& caller, HelloRequest request,
                     Reply<HelloResponse> reply) = 0;

  // Contacts the given servers. Fails with validation_failed, or with conflict
  // if this server has no bootstrap key.
  virtual void JoinServers(const Caller& caller, JoinServersRequest request,
                           Reply<JoinServersResponse> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_FORMATION_API_H_
