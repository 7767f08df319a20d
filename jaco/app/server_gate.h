// The RequestGate of a real server.

#ifndef JACO_APP_SERVER_GATE_H_
#define JACO_APP_SERVER_GATE_H_

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/ops/redis/bootstrap_api.h"
#include "jaco/regions/authority/sync_status.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/node/node.h"
#include "jaco/server/request_gate.h"

namespace jaco::server {

class ServerGate final : public RequestGate {
 public:
  // The arguments must outlive this object.
  ServerGate(const Node* node, const Tokens* tokens,
             const BootstrapService* formation, const BootstrapApi* bootstrap,
             const regions::RegionCalls* regions)
      : node_(node),
        tokens_(tokens),
        formation_(formation),
        bootstrap_(bootstrap),
        regions_(regions) {}

  Lifecycle lifecycle() const override { return node_->lifecycle(); }
  absl::Status failure() const override { return node_->failure(); }
  bool KnowsLeader() const override { return !node_->LeaderName().empty(); }
  bool IsLookingForCluster() const override {
    return !formation_->progress().empty();
  }
  bool IsOpenForBootstrap() const override { return bootstrap_->IsOpen(); }
  absl::StatusOr<Caller> Reauthenticate(const Caller& caller) const override {
    return tokens_->Reauthorize(caller);
  }
  absl::string_view region() const override { return regions_->region(); }
  bool KnowsRegion(absl::string_view name) const override {
    return std::ranges::any_of(regions_->state().rows(), [&](const auto& row) {
      return row.second.name() == name;
    });
  }
  absl::string_view remote_authority() const override {
    return regions::RemoteAuthority(*node_);
  }

 private:
  const Node* const node_;
  const Tokens* const tokens_;
  const BootstrapService* const formation_;
  const BootstrapApi* const bootstrap_;
  const regions::RegionCalls* const regions_;
};

}  // namespace jaco::server

#endif  // JACO_APP_SERVER_GATE_H_
