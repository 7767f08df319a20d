#include "jaco/sim/cluster/regions/region_world.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/fsm/feature.h"
#include "jaco/raft/describe.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/regions/region_port.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

std::string DescribeFederation(const regions::FederationState& state) {
  constexpr size_t kKeyDigitsShown = 6;
  std::string text;
  for (const auto& [key, region] : state.rows()) {
    const bool is_own = key == state.identity()->key();
    absl::StrAppend(&text, text.empty() ? "" : ", ", region.name(), "/",
                    key.substr(0, kKeyDigitsShown), is_own ? " own" : "",
                    is_own && state.identity()->detached() ? " restored" : "",
                    region.removed() ? " removed" : "");
  }
  return text;
}

OutageRules::Contact ContactOf(DrillSite& site, NodeNumber from,
                               NodeNumber to) {
  if (site.queue().IsPaused(from)) return {};
  return {.is_frozen = site.queue().IsPaused(to),
          .loses_input = !site.fabric().IsOpen(to, from),
          .loses_output = !site.fabric().IsOpen(from, to)};
}

}  // namespace

const regions::FederationState& FederationAt(const SiteServer& node) {
  return node.server().state().Get<regions::FederationState>();
}

RegionWorld::RegionWorld(const Scenario& scenario, Trace& trace,
                         Findings& findings, uint64_t last_event)
    : options_(scenario.options),
      routing_(reporter()),
      outages_(reporter()),
      drill_({.seed = scenario.seed,
              .last_event = last_event,
              .hardware = &scenario.options},
             trace, findings) {
  Prng prng = MakeStream(scenario.seed, Stream::kLifecycle);
  latency_ = Microseconds(int64_t{700} << prng.Below(8));
  has_authority_ = scenario.seed % 5 != 0;
  PlanRegions(prng);
  site().SetObserver([this](SiteServer& node) { Observe(node); });
}

ReportViolation RegionWorld::reporter() {
  return [this](absl::string_view invariant, std::string detail) {
    site().Report(invariant, std::move(detail));
  };
}

// A region has one server, or three if there are enough.
void RegionWorld::PlanRegions(Prng& prng) {
  const auto count = static_cast<size_t>(options_.regions);
  const size_t first_large = prng.Below(6) % count;
  const size_t old = prng.Below(6) % count;
  const int large = (options_.servers - options_.regions) / 2;
  NodeNumber next = 1;
  regions_.resize(count);
  for (size_t i = 0; i < count; ++i) {
    RegionCluster& cluster = regions_[i];
    cluster.setup.region = kRegionNames[i];
    cluster.setup.formation = Formation::kBootstrapKey;
    cluster.setup.rocksdb = options_.rocksdb;
    if (i == old && options_.upgrade_from > 0)
      cluster.setup.feature_level =
          static_cast<uint32_t>(options_.upgrade_from);
    const bool is_large = static_cast<int>((i + first_large) % count) < large;
    while (cluster.servers.size() < (is_large ? 3U : 1U))
      cluster.servers.push_back(next++);
    Install(cluster);
  }
  while (next <= options_.servers + options_.spares) spares_.push_back(next++);
}

void RegionWorld::Install(RegionCluster& cluster) {
  ServerSetup& setup = cluster.setup;
  setup.group = drill_.NextNumber();
  setup.expect = static_cast<uint32_t>(cluster.servers.size());
  setup.retry_join = {SiteServer::kGroupAddress};
  setup.make_port = [this](NodeNumber node) {
    return std::make_unique<RegionPort>(
        site(), node, latency_, std::bind_front(&RegionWorld::Tap, this, node));
  };
  for (const NodeNumber node : cluster.servers) site().at(node).setup() = setup;
}

net::HttpReply RegionWorld::Tap(NodeNumber node, uint64_t tag,
                                net::HttpReply reply) {
  Observe(site().at(node));
  routing_.OnHandled(tag, node);
  return [this, node, tag,
          reply = std::move(reply)](net::HttpResponse response) mutable {
    if (response.forward_to.empty())
      routing_.OnResponded(tag, node, response.status);
    reply(std::move(response));
  };
}

void RegionWorld::Observe(SiteServer& node) {
  const NodeNumber number = node.computer().number();
  const fsm::ClusterState& state = node.server().state();
  const std::pair position(node.computer().starts(), state.applied().value());
  if (std::exchange(observed_[number], position) == position) return;
  RoutingRules::Knowledge knowledge = {.node = number,
                                       .start = position.first,
                                       .cluster = node.setup().group,
                                       .region = node.setup().region,
                                       .index = position.second};
  const regions::FederationState& federation = FederationAt(node);
  if (federation.identity() && !federation.identity()->detached())
    knowledge.key = federation.identity()->key();
  for (const auto& [key, region] : federation.rows())
    (region.removed() ? knowledge.removed : knowledge.members).insert(key);
  routing_.OnApplied(std::move(knowledge), now());
  if (federation.identity() &&
      node.setup().feature_level <
          static_cast<uint32_t>(fsm::Feature::kRegions)) {
    site().Report("feature_level",
                  node.name() + " has a region's key, but is too old for one");
  }
  uint64_t& highest = applied_[node.setup().group];
  if (position.second <= highest) return;
  highest = position.second;
  for (const auto& observer : observers_) observer(node);
}

ServerList RegionWorld::ServersOf(absl::string_view name) {
  ServerList servers;
  for (NodeNumber node = 1; node <= kNodesMax; ++node) {
    const RegionCluster* const cluster = ClusterOf(node);
    if (cluster != nullptr && (name.empty() || cluster->name() == name))
      servers.push_back(node);
  }
  return servers;
}

RegionCluster* RegionWorld::ClusterOf(NodeNumber node) {
  const int group = site().at(node).setup().group;
  for (RegionCluster& cluster : regions_) {
    if (cluster.setup.group == group) return &cluster;
  }
  return original_ && original_->setup.group == group ? &*original_ : nullptr;
}

const regions::FederationState* RegionWorld::FederationOf(
    const RegionCluster& cluster) {
  const NodeNumber leader = LeaderOf(drill_, cluster);
  return leader == kWorld ? nullptr : &FederationAt(site().at(leader));
}

void RegionWorld::NoteFaults() {
  const EventQueue& queue = site().queue();
  Fabric& fabric = site().fabric();
  for (NodeNumber from = 1; from <= kNodesMax; ++from) {
    const RegionCluster* const cluster = ClusterOf(from);
    bool is_disturbed = cluster == nullptr || cluster->in_maintenance ||
                        queue.IsPaused(from) || !site().at(from).IsMember();
    for (NodeNumber to = 1; to <= kNodesMax; ++to) {
      const bool is_cut = !fabric.IsOpen(from, to) || !fabric.IsOpen(to, from);
      if (is_cut && ClusterOf(to) == cluster) is_disturbed = true;
      outages_.SetContact(from, to, ContactOf(site(), from, to), now());
    }
    if (is_disturbed) outages_.Disturb(from, now());
  }
}

std::string RegionWorld::Describe() {
  constexpr char kRow[] = "%-5s %-16s %-10s %7s  %s\n";
  std::string text =
      absl::StrFormat(kRow, "node", "region", "state", "applied", "federation");
  for (const NodeNumber number : ServersOf()) {
    SiteServer& node = site().at(number);
    const bool is_original = original_ && ClusterOf(number) == &*original_;
    std::string state = node.up() ? "no member" : "down";
    if (node.IsMember())
      state = std::string(raft::RoleName(node.server().raft()->role()));
    if (site().queue().IsPaused(number)) state = "paused";
    absl::StrAppendFormat(
        &text, kRow, absl::StrCat(number),
        node.setup().region + (is_original ? " (original)" : ""), state,
        node.up() ? absl::StrCat(node.server().state().applied().value()) : "",
        node.up() ? DescribeFederation(FederationAt(node)) : "");
  }
  return text;
}

}  // namespace jaco::sim
