// The operator of a RegionWorld, who joins, removes, restores and upgrades
// regions. The operator reads the leaders' state, and acts through the API.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_OPERATOR_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_OPERATOR_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/regions/region_caller.h"
#include "jaco/sim/cluster/regions/region_nemesis.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/cluster/regions/shared_objects.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind RegionOperatorKind(const SwarmOptions& options);

// All methods run the world until they are done, so they must not be called in
// an event.
class RegionOperator {
 public:
  // The arguments must outlive this object.
  RegionOperator(RegionWorld& world, RegionCaller& caller,
                 RegionNemesis& nemesis, SharedObjects& shared);

  // Starts all regions, which are not federated yet.
  void FormRegions();
  // Performs an operation of RegionOperatorKind.
  void Perform(const Operation& operation);
  // Upgrades all servers that run an older build.
  void UpgradeAll();
  // Tries once to make all regions members of one federation, and to remove all
  // other members. Returns true if there was nothing to do.
  bool Repair();
  // Accepts the changes that wait. Returns true if all regions are in sync.
  bool AcceptChanges();
  // Shuts down the cluster that was replaced, if there is one.
  void StopOriginal();

 private:
  // Makes one request on the socket of a random server.
  ApiResponse Ask(const RegionCluster& cluster, absl::string_view method,
                  const std::string& target, std::string body = "");
  // Decides whether a new cluster first runs without its authority.
  void PlanAuthority(RegionCluster& cluster);
  void AwaitFormed(RegionCluster& cluster, bool is_empty);
  void AwaitMembers(const RegionCluster& cluster);
  void Bootstrap(const RegionCluster& cluster);
  // Returns the body of a request to join, or an empty string.
  std::string IssueToken(const RegionCluster& cluster);
  void StartJoin(const RegionCluster& cluster, const std::string& token);
  void JoinAtRandom();
  bool RemoveStrangers(const RegionCluster& cluster);
  bool Connect(const RegionCluster& hub, const RegionCluster& other);
  void Save(RegionCluster& cluster);
  void RollBack(RegionCluster& cluster);
  void Replace(RegionCluster& cluster, bool from_backup);
  void RestoreBackup(const RegionCluster& cluster);
  // Returns false if all servers of `cluster` are up to date.
  bool UpgradeOne(RegionCluster& cluster);

  RegionWorld& world_;
  DrillContext& drill_;
  DrillSite& site_;
  Prng& prng_;
  RegionCaller& caller_;
  RegionNemesis& nemesis_;
  SharedObjects& shared_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_OPERATOR_H_
