#ifndef JACO_CLUSTER_FORMATION_INITIAL_DATA_H_
#define JACO_CLUSTER_FORMATION_INITIAL_DATA_H_

#include <functional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/founding.h"

namespace jaco::server {

// A cluster whose members were all given the same etcd snapshot is named after
// it: this prefix, followed by the snapshot's ID.
inline constexpr absl::string_view kRestoredClusterPrefix = "etcd-snapshot-";

// Makes a new cluster start with data instead of empty.
struct InitialData {
  // If not empty, this server bootstraps or joins only a cluster of this name.
  std::string cluster_name;
  // If set, this is called instead of Node::Found.
  std::function<void(raft::NodeId, Founding,
                     absl::AnyInvocable<void(absl::Status)>)>
      bootstrap;
};

// Returns config_mismatch unless a server whose initial data has the name
// `ours` may be in one cluster with another server. Any server without initial
// data may join an existing cluster.
absl::Status CheckSameInitialData(absl::string_view ours,
                                  absl::string_view theirs, bool is_member);

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_INITIAL_DATA_H_
