// Holds back the removal of a member while it could lose keys or stop writes.

#ifndef JACO_CLUSTER_MEMBERSHIP_REMOVAL_GUARD_H_
#define JACO_CLUSTER_MEMBERSHIP_REMOVAL_GUARD_H_

#include <functional>
#include <utility>

#include "jaco/raft/types.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// All methods require that this server is the leader.
class RemovalGuard {
 public:
  // `has_keys` returns true if this server has the whole key-value store, or
  // can rebuild it from its own log. `node` must outlive this object.
  RemovalGuard(const NodeHandle* node, std::function<bool()> has_keys)
      : node_(node), has_keys_(std::move(has_keys)) {}

  // Returns true if `member` may be removed now. `request` is the index of the
  // entry that asked for the removal.
  bool AllowsRemoval(raft::NodeId member, raft::LogIndex request) const;
  // Returns true if dead members may be removed without an operator's request.
  bool AllowsCleanup() const;

 private:
  const NodeHandle* node_;
  std::function<bool()> has_keys_;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_REMOVAL_GUARD_H_
