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
  std::string cluster_name;  // empty: the cluster id
};
struct InitResponse {
  std::string cluster_id;
  std::string operator_token;  // the only time it is seen
};

struct NodeStatus {
  std::string hostname;
  std::string address;   // of the peer transport
  std::string status;    // "READY", ..., "LEAVING"
  std::string suffrage;  // "VOTER", "NONVOTER", or "?" where this server cannot
                         // vouch for it: only a leader can
  std::string version;   // of its build; empty: it has not said
  uint32_t feature_level = 0;  // of its build
  uint64_t id = 0;             // its Raft id
  uint64_t create_index = 0;   // of the write that took it in
  // For how long it has not answered: the leader, or this server while there is
  // none; nullopt while it does, or when that is not known yet.
  std::optional<absl::Duration> down_for = std::nullopt;
};
struct StatusResponse {
  bool initialized = false;
  Lifecycle lifecycle = Lifecycle::kUninitialized;
  std::string node_name;
  std::string cluster_id;
  std::string cluster_name;
  absl::Time created_at;  // the cluster
  std::string leader;     // node name; empty when there is none
  uint64_t raft_index = 0;
  uint64_t raft_term = 0;
  // Empty, or what is wrong with this server's log, which is being repaired
  // from others: it does not vote until then.
  std::string repair;
  // While it has no cluster, how far it is with finding one; empty unless it
  // looks for one by itself.
  std::string bootstrap;
  // While it was admitted to a cluster and has heard nothing from there yet:
  // what it waits for, and what to do should that go on; else empty.
  std::string joining;
  // Empty, or when the cluster's certificate authority ends, which is within a
  // year, and what to do.
  std::string authority_end;
  // Empty, or when this server's certificate is good, which is not now, and
  // what to do.
  std::string certificate;
  uint32_t feature_level = 0;     // what all servers of the cluster can do
  std::vector<NodeStatus> nodes;  // by hostname
  // 0, or the end of the log that `nodes` and the cluster's names are out of:
  // since it started this server has heard from no leader, who knows better.
  uint64_t as_of_index = 0;
  // Empty, or for how long there has been no leader, and which voters do not
  // answer.
  std::string leaderless = {};
  // A sentence for each node as which two servers run.
  std::vector<std::string> conflicts = {};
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
