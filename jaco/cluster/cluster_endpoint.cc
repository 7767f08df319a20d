#include "jaco/cluster/cluster_endpoint.h"

#include <utility>

#include "absl/status/status.h"
#include "jaco/server/api.h"

namespace jaco::server {

void ClusterEndpoint::Init(const Caller& /*caller*/, InitRequest request,
                           Reply<InitResponse> reply) {
  if (absl::Status status = deps_.bootstrap->CheckMayInit(); !status.ok()) {
    return deps_.node->Refuse(std::move(status), std::move(reply));
  }
  deps_.cluster->Init(std::move(request), std::nullopt, std::move(reply));
}

StatusResponse ClusterEndpoint::Status() {
  StatusResponse response = deps_.cluster->Status();
  response.bootstrap = deps_.bootstrap->progress();
  response.joining = deps_.joins->progress();
  response.authority_end = deps_.certificates->AuthorityEnd();
  if (response.authority_end.empty()) {
    response.certificate = deps_.certificates->CertificateProblem();
  }
  response.leaderless = deps_.peers->Leaderless();
  response.conflicts = deps_.peers->Conflicts();
  for (NodeStatus& node : response.nodes) {
    const auto down = deps_.peers->DownFor(raft::NodeId(node.id));
    if (down) node.down_for = absl::Nanoseconds(down->nanoseconds());
  }
  if (response.lifecycle != Lifecycle::kMember &&
      response.lifecycle != Lifecycle::kFailed) {
    response.lifecycle = deps_.transition().value_or(response.lifecycle);
  }
  return response;
}

}  // namespace jaco::server
