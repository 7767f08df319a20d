// A cluster state with nothing but the federation, for tests.

#ifndef JACO_JACO_REGIONS_TESTING_FEDERATED_STATE_H_
#define JACO_JACO_REGIONS_TESTING_FEDERATED_STATE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/testing.h"
#include "jaco/regions/federation_state.h"

namespace jaco::regions {

inline Region RegionNumbered(uint64_t number, const std::string& name) {
  Region region;
  region.set_key(fsm::testing::Hash(number));
  region.set_name(name);
  region.set_cluster_id("c-" + std::to_string(number));
  return region;
}

// The state of region 1, "east", which has joined region 2, "west".
struct FederatedState {
  FederatedState() {
    fsm::testing::ApplyNext(cluster, fsm::testing::Init());
    FederationChange change;
    *change.mutable_create()->mutable_self() = RegionNumbered(1, "east");
    JACO_CHECK(Apply(change).ok());
    change.mutable_merge()->set_from(fsm::testing::Hash(2));
    change.mutable_merge()->set_joins(true);
    *change.mutable_merge()->add_regions() = RegionNumbered(2, "west");
    JACO_CHECK(Apply(change).ok());
  }

  const FederationState& state() const {
    return cluster.Get<FederationState>();
  }

  absl::Status Apply(FederationChange change) {
    if (state().identity()) change.set_own_key(state().identity()->key());
    fsm::Command command = fsm::testing::FromLocal();
    command.set_time_unix_ms(now_ms);
    return fsm::testing::ApplyNext(
               cluster,
               fsm::CommandWith(command, FederationState::kCommand, change))
        .status;
  }

  // Merges what the region `from` has sent, as a server does.
  absl::Status Merge(uint64_t from, const Regions& regions) {
    FederationChange change;
    change.mutable_merge()->set_from(fsm::testing::Hash(from));
    *change.mutable_merge()->mutable_regions() = state().NewsIn(regions);
    return Apply(change);
  }

  int64_t now_ms = 1'000;
  fsm::ClusterState cluster{
      {},
      {{FederationState::kName,
        [](fsm::Tables* tables,
           const fsm::StateLimits& limits) -> std::unique_ptr<fsm::Resource> {
          return std::make_unique<FederationState>(tables, limits);
        }}}};
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_TESTING_FEDERATED_STATE_H_
