// Creates a cluster and reports its status.

#ifndef JACO_CLUSTER_CLUSTER_API_H_
#define JACO_CLUSTER_CLUSTER_API_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct InitRequest {
  std::string cluster_name;  // if empty, the cluster id is used
  // Only the bootstrap API sets these. See fsm::Node and fsm::Cluster.
  std::string zone = {};
  bool rack_aware = false;
};
struct InitResponse {
  std::string cluster_id;
  std::string operator_token;  // secret; never shown again
};

struct NodeStatus {
  std::string hostname;
  std::string address;  // of the peer transport
  std::string status;   // "READY", ..., "LEAVING"
  // "VOTER" or "NONVOTER", or "?" if this server cannot be sure. Only the
  // leader knows for certain.
  std::string suffrage;
  std::string version;         // build version; empty if not announced
  uint32_t feature_level = 0;  // feature level of the node's build
  uint64_t id = 0;             // Raft id
  uint64_t create_index = 0;   // log index at which the node was added
  // How long the node has not responded to the leader, or to this server if
  // there is no leader. nullopt if the node responds or its state is not known
  // yet.
  std::optional<absl::Duration> down_for = std::nullopt;
  std::string zone = {};   // empty if the node has none
  bool non_voter = false;  // the node is an explicit nonvoter
};
struct StatusResponse {
  bool initialized = false;
  Lifecycle lifecycle = Lifecycle::kUninitialized;
  std::string node_name;
  std::string cluster_id;
  std::string cluster_name;
  absl::Time created_at;  // when the cluster was created
  std::string leader;     // node name; empty when there is none
  uint64_t raft_index = 0;
  uint64_t raft_term = 0;
  // Describes the corruption in this server's log while the log is being
  // repaired from other servers; otherwise empty. The server does not vote
  // until the repair has finished.
  std::string repair;
  // The progress of this server's automatic search for a cluster. Empty if the
  // server has a cluster or is not searching.
  std::string bootstrap;
  // Set if this server was admitted to a cluster but has not heard from it yet.
  // Says what the server is waiting for and what to do if the wait continues.
  std::string joining;
  // Set if the cluster's CA expires within a year. Says when, and what to do.
  std::string authority_end;
  // Set if this server's certificate is not currently valid. Gives the validity
  // period and says what to do.
  std::string certificate;
  uint32_t feature_level = 0;     // the level that all servers support
  std::vector<NodeStatus> nodes;  // sorted by hostname
  // Nonzero if this server has not heard from a leader since it started.
  // `nodes` and the cluster's id and name then come from the local log up to
  // this index, and may be out of date.
  uint64_t as_of_index = 0;
  // Says how long there has been no leader and which voters do not respond.
  // Empty if there is nothing to report.
  std::string leaderless = {};
  // One message for each node that has a running clone.
  std::vector<std::string> conflicts = {};
  bool rack_aware = false;  // See fsm::Cluster.
};

// Must be used on the event loop thread.
class ClusterApi : public Service {
 public:
  static constexpr absl::string_view kName = "cluster";

  // Creates a cluster with this server as its only member. Fails with
  // cluster_already_initialized if the server has Raft state.
  virtual void Init(const Caller& caller, InitRequest request,
                    Reply<InitResponse> reply) = 0;

  // Returns this server's view of the cluster. Works in every life cycle state.
  virtual StatusResponse Status() = 0;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_CLUSTER_API_H_
