// Rediscovers the cluster's members when all their addresses have changed, for
// example after a power failure that reset all DHCP leases. Asks the servers in
// retry_join for their current addresses.

#ifndef JACO_CLUSTER_FORMATION_PEER_REDISCOVERY_H_
#define JACO_CLUSTER_FORMATION_PEER_REDISCOVERY_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Must be used on the event loop thread.
class PeerRediscovery final : public Service {
 public:
  static constexpr absl::string_view kName = "peer_rediscovery";

  // Rediscovery starts after this long without a leader and repeats at this
  // interval.
  static constexpr Duration kPatience = Seconds(5);

  // `node` must outlive this object.
  explicit PeerRediscovery(Node* node) : node_(node) {}

  // Call once the server is running. Does nothing unless the options name
  // servers to ask.
  void Start() override;

 private:
  const BootstrapOptions& options() const { return node_->options().bootstrap; }
  void Review();
  bool IsLost() const;
  void Ask(const std::string& address);
  HelloRequest Request() const;

  Node* const node_;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_PEER_REDISCOVERY_H_
