// The faults and checks of a world with `zones`.

#ifndef JACO_JACO_SIM_CLUSTER_MEMBERS_ZONE_WORKLOAD_H_
#define JACO_JACO_SIM_CLUSTER_MEMBERS_ZONE_WORKLOAD_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// The operations "zone-off" and "zone-cut" take the power or the network from
// all servers of a zone for a while.
ClientKind ZoneClientKind(const SwarmOptions& options);

// Reports violations of `voter_spread`.
class ZoneWorkload final : public ClusterWorkload {
 public:
  // `world` must outlive the workload.
  ZoneWorkload(World& world, const std::vector<Operation>& operations);

  // Checks that no leader promotes a member that it knows to be a nonvoter.
  void AfterEvent() override;
  void Finish() override { world_.queue().CancelAll(owner_); }
  // Waits until the voters are spread. Then turns off a zone that the cluster
  // can spare, checks that the rest goes on, and waits for the spread again.
  bool Complete(Runner& runner) override;

 private:
  std::set<NodeNumber> ServersOfZone(Prng& prng);
  void Strike(const Operation& operation);
  void SetCut(const std::set<NodeNumber>& zone, bool is_cut);
  bool AwaitSpread(Runner& runner);
  bool Pass(Runner& runner, Duration time);

  World& world_;
  const EventOwner owner_;
  // The leader after the previous event, and the explicit nonvoters that it
  // knew and that did not vote.
  std::pair<NodeNumber, raft::Term> leadership_;
  std::vector<raft::NodeId> barred_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_MEMBERS_ZONE_WORKLOAD_H_
