// Implements ClusterApi by combining the services of this folder.

#ifndef JACO_CLUSTER_CLUSTER_ENDPOINT_H_
#define JACO_CLUSTER_CLUSTER_ENDPOINT_H_

#include <functional>
#include <optional>
#include <utility>

#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/cluster_service.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/cluster/membership/join_service.h"
#include "jaco/cluster/membership/peer_monitor.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

class ClusterEndpoint final : public ClusterApi {
 public:
  // Each dependency must outlive the endpoint.
  struct Dependencies {
    NodeHandle* node;
    ClusterService* cluster;
    const BootstrapService* bootstrap;
    const JoinService* joins;
    const Certificates* certificates;
    const PeerMonitor* peers;
    // Returns the state to report while the server is creating, joining or
    // restoring a cluster.
    std::function<std::optional<Lifecycle>()> transition;
  };

  explicit ClusterEndpoint(Dependencies deps) : deps_(std::move(deps)) {}

  void Init(const Caller& caller, InitRequest request,
            Reply<InitResponse> reply) override;
  StatusResponse Status() override;

 private:
  const Dependencies deps_;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_CLUSTER_ENDPOINT_H_
