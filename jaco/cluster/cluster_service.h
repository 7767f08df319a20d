// `jaco cluster init` and `jaco cluster status`.

#ifndef JACO_CLUSTER_CLUSTER_SERVICE_H_
#define JACO_CLUSTER_CLUSTER_SERVICE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/initial_data.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/server/api.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// "READY", ..., and "LEAVING" whatever else it is.
std::string ShownStatus(const fsm::Node& node);

class ClusterService final : public Service {
 public:
  static constexpr absl::string_view kName = "cluster_init";

  ClusterService(Node* node, Certificates* certificates)
      : node_(node), certificates_(certificates) {}

  // See ClusterApi. `user` is there from the beginning.
  void Init(InitRequest request, std::optional<fsm::User> user,
            Reply<InitResponse> reply);
  // As Init, as the node `self` and with `others`, who vote from the first
  // configuration on and have yet to take their parts. Answered when that is
  // durable here.
  void Found(InitRequest request, std::optional<fsm::User> user,
             raft::NodeId self, std::vector<InitialMember> others,
             Reply<InitResponse> reply);
  // This server, as a founding member.
  InitialMember Ourselves(raft::NodeId self) const;
  // Whether Init could take these words.
  absl::Status CheckInit(const InitRequest& request) const;
  StatusResponse Status() const;
  // The data that later calls of Init and Found start the cluster with.
  InitialData& initial_data() { return initial_data_; }
  // Returns the value of HelloResponse.restored_from.
  std::string RestoredFrom() const;

 private:
  void Create(raft::NodeId self, Founding founding,
              absl::AnyInvocable<void(absl::Status)> done);
  std::string SuffrageOf(raft::NodeId id) const;

  Node* const node_;
  Certificates* const certificates_;
  InitialData initial_data_;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_CLUSTER_SERVICE_H_
