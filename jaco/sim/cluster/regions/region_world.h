// The clusters of a world with several regions, on the machines of a DrillSite.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_WORLD_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_WORLD_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/regions/federation_state.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/regions/copy_rules.h"
#include "jaco/sim/cluster/regions/outage_rules.h"
#include "jaco/sim/cluster/regions/routing_rules.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

inline constexpr std::array<const char*, 3> kRegionNames = {kAuthorityName,
                                                            "west", "south"};
// Every cluster has this management token, so that it is never a token that
// keeps a request from acting on the wrong one.
inline constexpr char kRegionSecret[] = "2b778dd9-f5f1-6f29-b4b4-9a5fa948757a";

struct RegionCluster : DrillCluster {
  const std::string& name() const { return setup.region; }

  bool in_maintenance = true;
  bool was_rebuilt = false;
  std::string snapshot = {};  // These are empty until the operator saves them.
  std::string backup = {};
};

class RegionWorld {
 public:
  // The arguments must outlive the world. The servers are off.
  RegionWorld(const Scenario& scenario, Trace& trace, Findings& findings,
              uint64_t last_event);

  DrillContext& drill() { return drill_; }
  DrillSite& site() { return drill_.site; }
  Instant now() const { return drill_.site.now(); }
  const SwarmOptions& options() const { return options_; }
  // Returns true if the other regions are meant to follow kAuthorityName.
  bool has_authority() const { return has_authority_; }
  RoutingRules& routing() { return routing_; }
  OutageRules& outages() { return outages_; }
  ReportViolation reporter();

  // The clusters that the operator regards as the regions.
  std::vector<RegionCluster>& regions() { return regions_; }
  // A cluster that was replaced on other machines, and that still runs.
  std::optional<RegionCluster>& original() { return original_; }
  // The machines that belong to no cluster.
  ServerList& spares() { return spares_; }

  RegionCluster& PickRegion(Prng& prng) {
    return regions_[prng.Below(regions_.size())];
  }
  // Returns the servers of the clusters called `name`, or of all clusters.
  ServerList ServersOf(absl::string_view name = {});
  // Returns null for a spare machine.
  RegionCluster* ClusterOf(NodeNumber node);
  // Returns the state of the leader, or null if there is none.
  const regions::FederationState* FederationOf(const RegionCluster& cluster);

  // Configures the machines of `cluster` as a new cluster. They must be off.
  void Install(RegionCluster& cluster);
  // Tells OutageRules about the faults that are in effect. Must be called
  // before and after a link or a machine changes, and at intervals.
  void NoteFaults();
  // Adds a function that runs when a server has applied entries before the rest
  // of its cluster. DrillSite checks that the others reach the same state.
  void AddObserver(std::function<void(SiteServer&)> observer) {
    observers_.push_back(std::move(observer));
  }

  // Returns a table of the servers and their federations.
  std::string Describe();

 private:
  void PlanRegions(Prng& prng);
  net::HttpReply Tap(NodeNumber node, uint64_t tag, net::HttpReply reply);
  void Observe(SiteServer& node);

  const SwarmOptions& options_;
  RoutingRules routing_;
  OutageRules outages_;
  Duration latency_;
  bool has_authority_ = false;
  std::vector<RegionCluster> regions_;
  std::optional<RegionCluster> original_;
  ServerList spares_;
  // The incarnation and the index at which each server was last observed.
  std::array<std::pair<uint64_t, uint64_t>, kNodesMax + 1> observed_ = {};
  std::map<int, uint64_t> applied_;  // The highest index, by cluster.
  std::vector<std::function<void(SiteServer&)>> observers_;
  DrillContext drill_;
};

// Requires that `node` is up.
const regions::FederationState& FederationAt(const SiteServer& node);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_WORLD_H_
