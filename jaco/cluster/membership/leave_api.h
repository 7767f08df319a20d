// Removes servers from a cluster.

#ifndef JACO_CLUSTER_MEMBERSHIP_LEAVE_API_H_
#define JACO_CLUSTER_MEMBERSHIP_LEAVE_API_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct RemoveNodeRequest {
  std::string node_name;
  // Keeps the removal pending until it is possible, however long that takes.
  bool force = false;
};
struct RemoveNodeResponse {
  uint64_t index = 0;  // a log index at which the node is already removed
};

// Must be used on the event loop thread.
class LeaveApi : public Service {
 public:
  static constexpr absl::string_view kName = "leave";

  // Removes a server from the Raft configuration and the node table, and then
  // responds. It may be the leader, a dead server or this one. Fails with
  // node_not_found. Fails with conflict and changes nothing if it is the last
  // server, or if the cluster needs it and `force` is not set. After a timeout,
  // the removal continues.
  virtual void Remove(const Caller& caller, RemoveNodeRequest request,
                      Reply<RemoveNodeResponse> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_LEAVE_API_H_
