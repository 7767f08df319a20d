#include "jaco/sim/cluster/regions/region_operator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"
#include "jaco/base/version.h"
#include "jaco/sim/cluster/lifecycle/drill_archives.h"
#include "jaco/sim/cluster/regions/region_clients.h"

namespace jaco::sim {
namespace {

constexpr char kRegionSnapshotRoute[] = "/v1/operator/snapshot";

// Returns the key that a region may use, or an empty string.
std::string UsableKeyOf(const regions::FederationState* state) {
  return state == nullptr || state->self() == nullptr ? ""
                                                      : state->self()->key();
}

bool HasRemoved(const regions::FederationState& state, const std::string& key) {
  const auto row = state.rows().find(key);
  return row != state.rows().end() && row->second.removed();
}

}  // namespace

ClientKind RegionOperatorKind(const SwarmOptions& options) {
  return {"region-operator",
          HasRegions(options) ? 1 : 0,
          Seconds(2),
          {{"region-repair", 8},
           {"region-accept", 4},
           {"region-join", 3},
           {"region-remove", 2},
           {"region-leave", 1},
           {"region-save", 3},
           {"region-roll-back", 3},
           {"region-restore", 2},
           {"region-rebuild", 1},
           {"region-upgrade", 3}}};
}

RegionOperator::RegionOperator(RegionWorld& world, RegionCaller& caller,
                               RegionNemesis& nemesis, SharedObjects& shared)
    : world_(world),
      drill_(world.drill()),
      site_(world.site()),
      prng_(drill_.prng),
      caller_(caller),
      nemesis_(nemesis),
      shared_(shared) {}

ApiResponse RegionOperator::Ask(const RegionCluster& cluster,
                                absl::string_view method,
                                const std::string& target, std::string body) {
  return caller_.Call({.entry = drill_.client.Pick(cluster.servers),
                       .http = {.method = std::string(method),
                                .target = target,
                                .body = std::move(body),
                                .timeout = Seconds(3)}});
}

void RegionOperator::FormRegions() {
  for (RegionCluster& cluster : world_.regions()) PlanAuthority(cluster);
  for (const NodeNumber node : world_.ServersOf()) site_.TurnOn(node);
  for (RegionCluster& cluster : world_.regions())
    AwaitFormed(cluster, /*is_empty=*/true);
}

void RegionOperator::PlanAuthority(RegionCluster& cluster) {
  const bool follows = world_.has_authority() &&
                       cluster.name() != kAuthorityName && prng_.Chance(1, 2);
  cluster.setup.authority = follows ? kAuthorityName : "";
  for (const NodeNumber node : cluster.servers)
    site_.at(node).setup().authority = cluster.setup.authority;
}

void RegionOperator::AwaitMembers(const RegionCluster& cluster) {
  site_.Repeat("region " + cluster.name() + " forms", [&] {
    return std::ranges::all_of(cluster.servers, [&](NodeNumber node) {
      return site_.at(node).IsMember();
    });
  });
}

void RegionOperator::Bootstrap(const RegionCluster& cluster) {
  site_.Repeat("region " + cluster.name() + " has a token", [&] {
    const SiteServer& node = site_.at(drill_.client.Pick(cluster.servers));
    return (node.IsMember() && node.server().Recognizes(kRegionSecret)) ||
           Ask(cluster, "PUT", "/v1/acl/bootstrap",
               absl::StrCat(R"({"BootstrapSecret":")", kRegionSecret, "\"}"))
                   .status == 200;
  });
}

// A region that has run on its own has objects that following would delete.
void RegionOperator::AwaitFormed(RegionCluster& cluster, bool is_empty) {
  AwaitMembers(cluster);
  if (is_empty && cluster.setup.authority.empty()) {
    Bootstrap(cluster);
    // Half of the rebuilt authorities stay empty.
    if (!cluster.was_rebuilt || prng_.Chance(1, 2)) shared_.Populate(cluster);
  }
  if (world_.has_authority() && cluster.name() != kAuthorityName &&
      cluster.setup.authority.empty()) {
    site_.Narrate(cluster.name() + " restarts with authoritative_region");
    cluster.setup.authority = kAuthorityName;
    for (const NodeNumber node : cluster.servers) {
      site_.Crash(node, StopKind::kKill, Milliseconds(10));
      site_.at(node).setup().authority = kAuthorityName;
    }
    AwaitMembers(cluster);
  }
  world_.NoteFaults();
  cluster.in_maintenance = false;
}

bool RegionOperator::AcceptChanges() {
  bool is_in_sync = true;
  for (const RegionCluster& cluster : world_.regions())
    is_in_sync &= shared_.Accept(cluster);
  return is_in_sync;
}

void RegionOperator::Perform(const Operation& operation) {
  prng_ = Prng(operation.draw);
  RegionCluster& cluster = world_.PickRegion(prng_);
  const std::string& what = operation.what;
  if (what == "region-repair") {
    if (prng_.Chance(1, 4)) StopOriginal();
    Repair();
  } else if (what == "region-accept") {
    AcceptChanges();
  } else if (what == "region-join") {
    JoinAtRandom();
  } else if (what == "region-remove") {
    const std::string other = world_.PickRegion(prng_).name();
    site_.Narrate(absl::StrCat("remove ", other, " in ", cluster.name()));
    Ask(cluster, "DELETE", "/v1/federation/region/" + other);
  } else if (what == "region-leave") {
    site_.Narrate(cluster.name() + " leaves");
    Ask(cluster, "POST", "/v1/federation/leave");
  } else if (what == "region-save") {
    Save(cluster);
  } else if (what == "region-roll-back") {
    RollBack(cluster);
  } else if (what == "region-upgrade") {
    for (RegionCluster& each : world_.regions()) UpgradeOne(each);
  } else {
    Replace(cluster, /*from_backup=*/what == "region-restore");
  }
}

// ---- Membership.

std::string RegionOperator::IssueToken(const RegionCluster& cluster) {
  const ApiResponse issued = Ask(cluster, "POST", "/v1/federation/token", "{}");
  return issued.status == 200 ? issued.body : "";
}

void RegionOperator::StartJoin(const RegionCluster& cluster,
                               const std::string& token) {
  if (token.empty()) return;
  // Some clients hang up in the middle.
  const Duration timeout =
      prng_.Chance(1, 4) ? prng_.Tail(Milliseconds(50)) : Seconds(6);
  const auto entry = drill_.client.Pick(cluster.servers);
  caller_.Send(
      {.entry = entry,
       .http = {.method = "POST",
                .target = "/v1/federation/join",
                .body = token,
                .timeout = timeout}},
      Prng(prng_.Next()),
      [this, token, group = cluster.setup.group](const ApiResponse& response) {
        if (response.status == 200) world_.routing().OnJoined(token, group);
      });
}

// Starts up to three joins at once, which may share a token, cross each other
// or involve a replaced cluster. One of the servers may crash meanwhile.
void RegionOperator::JoinAtRandom() {
  const auto pick = [this] {
    return world_.ClusterOf(drill_.client.Pick(world_.ServersOf()));
  };
  std::vector<std::pair<const RegionCluster*, std::string>> joins;
  std::string token;
  for (uint64_t left = prng_.Between(1, 3); left > 0; --left) {
    if (token.empty() || prng_.Chance(1, 2)) token = IssueToken(*pick());
    joins.emplace_back(pick(), token);
    if (prng_.Chance(1, 3))
      Ask(*joins.back().first, "POST", "/v1/federation/leave");
  }
  for (const auto& [cluster, its_token] : joins) {
    site_.Narrate(cluster->name() + " tries to join");
    StartJoin(*cluster, its_token);
  }
  if (prng_.Chance(1, 2)) return;
  site_.Sleep(prng_.Tail(Milliseconds(int64_t{4} << prng_.Below(8))));
  const StopKind stop = DrawStop(prng_, world_.options());
  nemesis_.Crash(drill_.client.Pick(world_.ServersOf()), stop,
                 Milliseconds(300));
}

bool RegionOperator::Repair() {
  std::vector<RegionCluster>& all = world_.regions();
  bool is_whole = true;
  for (const RegionCluster& cluster : all) is_whole &= RemoveStrangers(cluster);
  for (size_t i = 1; i < all.size(); ++i) is_whole &= Connect(all[0], all[i]);
  return is_whole;
}

// Removes a member whose region has another key by now.
bool RegionOperator::RemoveStrangers(const RegionCluster& cluster) {
  const regions::FederationState* const state = world_.FederationOf(cluster);
  if (state == nullptr) return false;
  for (const regions::Region* const member : state->Members()) {
    const RegionCluster& named = *std::ranges::find(
        world_.regions(), member->name(), &RegionCluster::name);
    const regions::FederationState* const other = world_.FederationOf(named);
    if (other == nullptr || UsableKeyOf(other) == member->key()) continue;
    site_.Narrate(absl::StrCat("remove the former ", named.name(), " in ",
                               cluster.name()));
    Ask(cluster, "DELETE", "/v1/federation/region/" + member->key());
    return false;
  }
  return true;
}

bool RegionOperator::Connect(const RegionCluster& hub,
                             const RegionCluster& other) {
  const regions::FederationState* const here = world_.FederationOf(hub);
  const regions::FederationState* const there = world_.FederationOf(other);
  if (here == nullptr || there == nullptr) return false;
  const bool hub_knows = here->MemberWithKey(UsableKeyOf(there)) != nullptr;
  if (hub_knows && there->MemberWithKey(UsableKeyOf(here)) != nullptr)
    return true;
  site_.Narrate(absl::StrCat("join ", hub.name(), " and ", other.name()));
  const bool hub_was_removed = HasRemoved(*there, UsableKeyOf(here));
  if (hub_was_removed || HasRemoved(*here, UsableKeyOf(there))) {
    Ask(hub_was_removed ? hub : other, "POST", "/v1/federation/leave");
    return false;
  }
  // An interrupted join can leave a member that does not know the region.
  if (!hub_knows && !here->Members().empty() && !there->Members().empty() &&
      there->MemberWithKey(UsableKeyOf(here)) == nullptr) {
    Ask(other, "POST", "/v1/federation/leave");
    return false;
  }
  // A region with other members cannot join, but can be joined.
  const bool hub_joins =
      !there->Members().empty() && (hub_knows || here->Members().empty());
  const std::string token = IssueToken(hub_joins ? other : hub);
  if (!token.empty())
    Ask(hub_joins ? hub : other, "POST", "/v1/federation/join", token);
  return false;
}

// ---- Restores.

void RegionOperator::Save(RegionCluster& cluster) {
  site_.Narrate("save a snapshot and a backup of " + cluster.name());
  cluster.snapshot = DownloadArchive(drill_, cluster, kRegionSnapshotRoute);
  cluster.backup = DownloadArchive(drill_, cluster, "/v1/cluster/backup");
}

// The snapshot may go through another region.
void RegionOperator::RollBack(RegionCluster& cluster) {
  if (cluster.snapshot.empty()) return Save(cluster);
  site_.Narrate("restore the snapshot of " + cluster.name());
  RegionRequest request = DrawRegionRequest(world_, prng_);
  if (prng_.Chance(1, 2) ||
      world_.ClusterOf(request.entry)->name() == cluster.name()) {
    request.entry = drill_.client.Pick(cluster.servers);
  }
  request.region = cluster.name();
  request.http.method = "PUT";
  request.http.target = kRegionSnapshotRoute;
  request.http.body = cluster.snapshot;
  if (caller_.Call(std::move(request)).status == 200)
    JACO_RARE("regions: a snapshot is restored");
}

// The new cluster has the addresses of the old one, unless that keeps running.
void RegionOperator::Replace(RegionCluster& cluster, bool from_backup) {
  if (from_backup && cluster.backup.empty()) return Save(cluster);
  const bool keeps_original =
      prng_.Chance(1, 2) && !world_.original() && !world_.spares().empty();
  site_.Narrate(absl::StrCat(
      from_backup ? "restore the backup of " : "rebuild ", cluster.name(),
      keeps_original ? " while the original runs" : ""));
  if (keeps_original) {
    JACO_RARE("regions: a region is replaced while it runs");
    world_.original() = cluster;
    cluster.servers = {world_.spares().back()};
    world_.spares().pop_back();
  }
  for (const NodeNumber node : cluster.servers) site_.Release(node);
  cluster.in_maintenance = true;
  cluster.snapshot.clear();
  world_.Install(cluster);
  world_.NoteFaults();
  cluster.was_rebuilt = true;
  from_backup ? RestoreBackup(cluster) : PlanAuthority(cluster);
  for (const NodeNumber node : cluster.servers) site_.TurnOn(node);
  AwaitFormed(cluster, /*is_empty=*/!from_backup);
}

void RegionOperator::RestoreBackup(const RegionCluster& cluster) {
  for (const NodeNumber node : cluster.servers)
    site_.at(node).setup().expect = 0;
  const NodeNumber first = cluster.servers[0];
  site_.at(first).setup().retry_join.clear();
  site_.TurnOn(first);
  site_.Repeat("a backup is restored", [&] {
    drill_.client.Http(first, {"POST", "/v1/cluster/restore", cluster.backup});
    return site_.at(first).IsMember();
  });
}

void RegionOperator::StopOriginal() {
  if (!world_.original() || !site_.ok()) return;
  site_.Narrate("shut down the original " + world_.original()->name());
  for (const NodeNumber node : world_.original()->servers) {
    site_.Release(node);
    world_.spares().push_back(node);
  }
  world_.original().reset();
  world_.NoteFaults();
}

// ---- Upgrades.

bool RegionOperator::UpgradeOne(RegionCluster& cluster) {
  cluster.setup.feature_level = kFeatureLevel;
  for (const NodeNumber number : cluster.servers) {
    SiteServer& node = site_.at(number);
    if (node.setup().feature_level == kFeatureLevel) continue;
    site_.Narrate("upgrade " + node.name());
    nemesis_.Crash(number, StopKind::kKill, Milliseconds(10));
    node.setup().feature_level = kFeatureLevel;
    return true;
  }
  return false;
}

void RegionOperator::UpgradeAll() {
  for (RegionCluster& cluster : world_.regions()) {
    while (UpgradeOne(cluster)) site_.Sleep(Milliseconds(100));
  }
}

}  // namespace jaco::sim
