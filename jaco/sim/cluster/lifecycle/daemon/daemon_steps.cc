#include "jaco/sim/cluster/lifecycle/daemon/daemon_steps.h"

#include <memory>
#include <string>

#include "jaco/app/shutdown.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/lifecycle/daemon/settings_case.h"
#include "jaco/sim/cluster/lifecycle/daemon/settings_model.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"

namespace jaco::sim {
namespace {

// Runs the server until it is ready to exit. Returns how long that took.
Duration SendTermSignal(DrillContext& drill, SiteServer& node, bool leave) {
  if (!drill.site.ok()) return {};
  const Instant start = drill.site.now();
  const auto done = std::make_shared<bool>(false);
  SimComputer::Hardware& hardware = node.computer().hardware();
  app::PrepareToStop(&node.app(),
                     {.clock = &hardware.clock,
                      .loop = &hardware.loop,
                      .logger = &hardware.logger},
                     leave, [done] { *done = true; });
  drill.Expect(
      drill.site.RunFor(Seconds(leave ? 30 : 1), [&] { return *done; }),
      "shutdown", node.name(), " does not exit");
  return drill.site.now() - start;
}

void LeaveWithoutQuorum(DrillContext& drill, const DrillCluster& cluster,
                        NodeNumber number) {
  DrillSite& site = drill.site;
  site.Narrate("terminate " + site.at(number).name() +
               " while the others are down");
  for (const NodeNumber other : cluster.servers) {
    if (other != number) site.TurnOff(other);
  }
  site.Sleep(Seconds(3));
  const Duration took = SendTermSignal(drill, site.at(number), /*leave=*/true);
  drill.Expect(took >= Seconds(8), "shutdown",
               "the server tried to leave for only ", took.milliseconds(),
               " ms");
  site.TurnOff(number);
  for (const NodeNumber other : cluster.servers) site.TurnOn(other);
}

}  // namespace

void ValidateSettings(DrillContext& drill, DrillCluster& /*cluster*/) {
  constexpr int kCases = 100;
  drill.site.Narrate("validate settings");
  for (int i = 0; i < kCases; ++i) {
    const std::string difference = CheckSettings(DrawSettingsCase(drill.prng));
    if (!drill.Expect(difference.empty(), "settings", difference)) return;
  }
}

void TerminateLeader(DrillContext& drill, const DrillCluster& cluster) {
  const NodeNumber leader = LeaderOf(drill, cluster);
  SiteServer& node = drill.site.at(leader);
  drill.site.Narrate("terminate the leader " + node.name());
  SendTermSignal(drill, node, /*leave=*/false);
  drill.site.Crash(leader, StopKind::kKill, Milliseconds(100));
  drill.Expect(cluster.servers.size() < 3 || LeaderOf(drill, cluster) != kWorld,
               "shutdown", node.name(), " has exited without a successor");
}

void TerminateServer(DrillContext& drill, DrillCluster& cluster) {
  if (cluster.servers.size() < 3) AddServer(drill, cluster);
  AwaitQuiet(drill, cluster);
  // A server that has just started does not take over as the leader.
  drill.site.Sleep(Seconds(2));
  if (!AwaitQuiet(drill, cluster)) return;
  if (drill.prng.Chance(1, 2)) return TerminateLeader(drill, cluster);
  const NodeNumber number = drill.client.Pick(cluster.servers);
  if (cluster.servers.size() > 2 && drill.prng.Chance(1, 3))
    return LeaveWithoutQuorum(drill, cluster, number);
  drill.site.Narrate("terminate " + drill.site.at(number).name() +
                     ", which leaves");
  SendTermSignal(drill, drill.site.at(number), /*leave=*/true);
  std::erase(cluster.servers, number);
  if (cluster.setup.formation != Formation::kJoinTokens &&
      cluster.setup.formation != Formation::kBootstrapApi)
    return drill.site.Release(number);
  drill.site.TurnOff(number);
  AwaitQuiet(drill, cluster);
  drill.site.TurnOn(number);
  drill.site.Repeat("a server knows that it has left", [&] {
    return drill.site.at(number).server().lifecycle() ==
           server::Lifecycle::kRemoved;
  });
  JoinServer(drill, cluster, number);
}

}  // namespace jaco::sim
