// Clients that submit multiregion jobs. There are no agents, so a region
// with a count of 0 finishes at once, and any other runs until a client fails
// it.

#ifndef JACO_SIM_CLUSTER_REGIONS_ROLLOUTS_H_
#define JACO_SIM_CLUSTER_REGIONS_ROLLOUTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/regions/region_caller.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/cluster/regions/rollout_rules.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind RolloutClientKind(const SwarmOptions& options);

class Rollouts {
 public:
  // The arguments must outlive this object.
  Rollouts(RegionWorld& world, RegionCaller& caller);

  // Starts an operation of RolloutClientKind.
  void Start(const Operation& operation);
  // Runs the world and fails deployments until every region has had its turn.
  void Finish();

 private:
  void Observe(SiteServer& node);
  void Submit(Prng prng);
  void FailRunning(const RegionCluster& cluster, Prng prng);

  RegionWorld& world_;
  RegionCaller& caller_;
  RolloutRules rules_;
  uint64_t jobs_ = 0;
  std::map<int, uint64_t> restore_indexes_;  // By cluster.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_ROLLOUTS_H_
