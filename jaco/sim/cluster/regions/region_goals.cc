#include "jaco/sim/cluster/regions/region_goals.h"

#include <cstddef>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/metrics.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/sim/cluster/members/leaks.h"
#include "jaco/sim/cluster/regions/region_port.h"

namespace jaco::sim {
namespace {

std::set<std::string> RowVersionsOf(const regions::FederationState& state) {
  std::set<std::string> versions;
  for (const auto& [key, region] : state.rows())
    versions.insert(absl::StrCat(key, region.removed(), region.version()));
  return versions;
}

// Returns true if `state` has a row for `key` that is removed or not.
bool HasRegionRow(const regions::FederationState& state, const std::string& key,
                  bool removed) {
  const auto row = state.rows().find(key);
  return row != state.rows().end() && row->second.removed() == removed;
}

// Returns what `a` has yet to learn from `b`, or null.
const char* UnlearnedBy(const regions::FederationState& a,
                        const regions::FederationState& b) {
  if (a.self() == nullptr || !b.identity() || b.identity()->detached() ||
      a.MemberWithKey(b.identity()->key()) == nullptr) {
    return nullptr;
  }
  if (HasRegionRow(b, a.self()->key(), /*removed=*/true))
    return " does not know that it was removed by ";
  if (!HasRegionRow(b, a.self()->key(), /*removed=*/false)) return nullptr;
  if (b.has_left()) return " still trusts the departed ";
  return RowVersionsOf(a) == RowVersionsOf(b)
             ? nullptr
             : " disagrees about the members with ";
}

bool ListsServersOf(RegionWorld& world, const regions::Region& row,
                    const RegionCluster& cluster) {
  std::set<std::string> listed, wanted;
  for (const regions::RegionServer& server : row.servers())
    listed.insert(server.address());
  for (const NodeNumber node : cluster.servers)
    wanted.insert(world.site().at(node).api_address());
  return listed == wanted;
}

std::string MissingMemberAt(RegionWorld& world, SiteServer& node) {
  using State = regions::RegionView::State;
  if (!node.IsMember()) return node.name() + " is no member of its cluster";
  const auto views = node.server().Get<regions::RegionMonitor>().Views();
  if (views.size() != world.regions().size())
    return absl::StrCat(node.name(), " lists ", views.size(), " regions");
  for (const regions::RegionView& view : views) {
    const RegionCluster& cluster = *std::ranges::find(
        world.regions(), view.region.name(), &RegionCluster::name);
    if (!ListsServersOf(world, view.region, cluster))
      return absl::StrCat(node.name(), " has wrong servers of ",
                          cluster.name());
    if (view.state != State::kAlive && view.state != State::kLocal) {
      return absl::StrCat(node.name(), " does not reach ", cluster.name(), ": ",
                          view.error);
    }
  }
  return "";
}

std::string LeakedResourceAt(RegionWorld& world, SiteServer& node) {
  // The links, the monitor and a long poll of the authority add a few.
  constexpr size_t kTimersMax = kIdleTimersMax + 6;
  if (!node.IsMember()) return node.name() + " is no member of its cluster";
  Metrics metrics;
  node.app().inside().Collect(&metrics);
  for (const Metric& metric : metrics) {
    if (metric.value != 0 && absl::c_linear_search(kWorkGauges, metric.name))
      return absl::StrCat(node.name(), " has a ", metric.name, " above 0");
  }
  const size_t timers =
      world.site().queue().PendingOf(node.computer().hardware().loop.owner());
  if (timers > kTimersMax)
    return absl::StrCat(node.name(), " has ", timers, " timers");
  if (RegionPort::Of(node).streams().abandoned() > 0)
    return node.name() + " keeps a connection that the other side has closed";
  return "";
}

}  // namespace

std::string MissingAgreement(RegionWorld& world) {
  const ServerList servers = world.ServersOf();
  for (const NodeNumber number : servers) {
    if (!world.site().at(number).IsMember())
      return world.site().at(number).name() + " is no member of its cluster";
  }
  for (const NodeNumber a : servers) {
    for (const NodeNumber b : servers) {
      const SiteServer& one = world.site().at(a);
      const SiteServer& other = world.site().at(b);
      const char* const text =
          UnlearnedBy(FederationAt(one), FederationAt(other));
      if (text != nullptr) return absl::StrCat(one.name(), text, other.name());
    }
  }
  return "";
}

std::string MissingMember(RegionWorld& world) {
  for (const RegionCluster& cluster : world.regions()) {
    for (const NodeNumber number : cluster.servers) {
      std::string missing = MissingMemberAt(world, world.site().at(number));
      if (!missing.empty()) return missing;
    }
  }
  return "";
}

std::string LeakedResource(RegionWorld& world) {
  const ServerList servers = world.ServersOf();
  size_t ends = 0;
  for (const NodeNumber number : servers) {
    SiteServer& node = world.site().at(number);
    std::string leak = LeakedResourceAt(world, node);
    if (!leak.empty()) return leak;
    ends += RegionPort::Of(node).streams().streams();
  }
  // Each server needs one link to each other region.
  const size_t needed = 2 * servers.size() * (world.regions().size() - 1);
  if (ends <= needed) return "";
  return absl::StrCat("connections have ", ends, " ends instead of ", needed);
}

}  // namespace jaco::sim
