#include "jaco/sim/cluster/lifecycle/rolling_upgrade.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/initial_level.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {
namespace {

constexpr LevelProbe kLevelProbes[] = {
    {3, "/v1/token", R"({"identity":"bootstrap","read_only":true})",
     "token_exists"},
    {5, "/v1/token", R"({"identity":"bootstrap","agent":true})",
     "token_exists"},
    {6, "/v1/token", R"({"identity":"bootstrap","roles":["variables"]})",
     "token_exists"},
    {8, "/v1/etcd/kv/import", "{}", "invalid import"},
};

}  // namespace

bool LevelProbe::Allows(const ApiResponse& response, uint32_t lowest,
                        uint32_t highest) const {
  const bool is_refused =
      absl::StrContains(response.body, "config_mismatch") &&
      absl::StrContains(response.body, "needs feature level");
  const bool is_accepted =
      response.status == 200 || absl::StrContains(response.body, accepted);
  return (!is_refused || lowest < level) && (!is_accepted || highest >= level);
}

ClientKind UpgradeClientKind(const SwarmOptions& options) {
  const int64_t steps = int64_t{8} * (options.servers + options.spares);
  return {"upgrades",
          options.upgrade_from > 0 ? 1 : 0,
          std::max(options.fault_time / steps, Milliseconds(50)),
          {{"upgrade", 4}, {"upgrade-undo", 1}, {"upgrade-probe", 5}}};
}

RollingUpgrade::RollingUpgrade(World& world,
                               const std::vector<Operation>& operations)
    : world_(world),
      old_level_(InitialFeatureLevel(world.options())),
      owner_(world.queue().NewOwner()),
      client_(world, "upgrades") {
  const ClientKind kind = UpgradeClientKind(world.options());
  for (const Operation& operation : operations) {
    if (!kind.Includes(operation.what)) continue;
    world.queue().Schedule(operation.at, owner_, {EventKind::kClient},
                           [this, operation] { Perform(operation); });
  }
  world.SetFrameObserver(
      [this](NodeNumber from, NodeNumber /*to*/, absl::string_view frame) {
        OnFrame(from, frame);
      });
}

uint32_t RollingUpgrade::ClusterLevel() const {
  return world_.checkers().state().machine().feature_level();
}

// A rollback may race with the last announcement. The server must then exit,
// and SimNode restarts it with the new build.
void RollingUpgrade::Perform(const Operation& operation) {
  Prng prng(operation.draw);
  if (operation.what == "upgrade-probe") return Probe(prng);
  const uint32_t level =
      operation.what == "upgrade" ? kFeatureLevel : old_level_;
  if (level < ClusterLevel()) return;
  std::vector<NodeNumber> candidates;
  for (NodeNumber number = 1; number <= world_.servers(); ++number) {
    if (world_.node(number).feature_level() != level)
      candidates.push_back(number);
  }
  if (candidates.empty()) return;
  const NodeNumber number = candidates[prng.Below(candidates.size())];
  Install(number, level, prng.Tail(Milliseconds(100)));
}

void RollingUpgrade::Install(NodeNumber number, uint32_t level,
                             Duration down_for) {
  world_.trace().Note({EventKind::kStrike, number},
                      level == kFeatureLevel ? "upgrade" : "downgrade");
  if (level == kFeatureLevel) upgraded_.insert(number);
  world_.Crash(number, StopKind::kKill, down_for);
  world_.node(number).SetFeatureLevel(level);
}

void RollingUpgrade::Probe(Prng& prng) {
  const auto number =
      static_cast<NodeNumber>(prng.Between(1, world_.servers()));
  const LevelProbe probe = kLevelProbes[prng.Below(std::size(kLevelProbes))];
  if (client_.busy() || !world_.node(number).up()) return;
  const uint32_t known = world_.node(number).server()->state().feature_level();
  client_.Call(
      number, {"POST", probe.target, probe.body},
      [this, probe, known,
       from = world_.now()](const absl::StatusOr<ApiResponse>& response) {
        if (!response.ok()) return;
        if (!probe.Allows(*response, known, ClusterLevel())) {
          world_.findings().Report(
              "feature_level",
              absl::StrCat("at feature level ", known,
                           ", a request that needs level ", probe.level,
                           " returns ", response->body),
              {{"upgrades", from, world_.now(),
                absl::StrCat("POST ", probe.target, " ", probe.body)}});
        }
      });
}

// Relays are the only Raft messages that came after the first release.
void RollingUpgrade::OnFrame(NodeNumber from, absl::string_view frame) {
  constexpr uint32_t kRelayLevel = 4;
  const server::Server* const sender = world_.node(from).server();
  if (ClusterLevel() >= kRelayLevel || sender == nullptr ||
      sender->state().feature_level() >= kRelayLevel ||
      !raft::IsShortMessage(frame))
    return;
  const auto message = raft::DecodeMessage(frame);
  if (message.ok() && std::holds_alternative<raft::Relay>(*message)) {
    world_.findings().Report(
        "feature_level",
        absl::StrCat("node ", from, " sends a relay at feature level ",
                     ClusterLevel()));
  }
}

// Below feature level 8, a full disk raises an alarm that only an operator
// clears.
void RollingUpgrade::DisarmOldAlarm() {
  next_disarm_ = world_.now() + Milliseconds(200);
  for (const auto& [key, alarm] :
       world_.checkers().state().machine().Get<fsm::AlarmState>().alarms()) {
    if (alarm.type() != etcdserverpb::NOSPACE || alarm.low_disk() ||
        client_.busy() || world_.Leader() == kWorld) {
      continue;
    }
    client_.Call(
        world_.Leader(),
        {"POST", "/v1/etcd/maintenance/alarm",
         absl::StrCat(
             R"({"action":"DEACTIVATE","alarm":"NOSPACE","memberID":")",
             alarm.node_id(), "\"}")},
        [](const absl::StatusOr<ApiResponse>& /*response*/) {});
  }
}

void RollingUpgrade::AfterEvent() {
  if (world_.now() >= next_disarm_) DisarmOldAlarm();
  Findings& findings = world_.findings();
  const auto& log = world_.checkers().committed();
  while (rules_.level() < kFeatureLevel && rules_.applied() < log.last() &&
         !findings.first().has_value()) {
    rules_.Apply(
        *log.At(rules_.applied().Next()).entry,
        [this](raft::NodeId id) {
          return upgraded_.contains(world_.NumberOf(id)) ? kFeatureLevel
                                                         : old_level_;
        },
        findings);
  }
  if (ClusterLevel() < rules_.level()) {
    findings.Report(
        "feature_level",
        absl::StrCat("the feature level has dropped to ", ClusterLevel()));
  }
  if (ClusterLevel() <= old_level_) return;
  for (NodeNumber number = 1; number <= world_.servers(); ++number) {
    const SimNode& node = world_.node(number);
    if (node.feature_level() == kFeatureLevel || !node.up() ||
        node.server()->lifecycle() != server::Lifecycle::kMember)
      continue;
    const fsm::ClusterState& state = node.server()->state();
    if (state.feature_level() <= node.feature_level()) continue;
    // The server needs a few events to exit, in which it must apply nothing.
    if (outdated_at_.try_emplace({number, node.starts()}, state.applied())
            .first->second != state.applied()) {
      findings.Report(
          "feature_level",
          absl::StrCat("node ", number, " supports feature level ",
                       node.feature_level(), ", but runs on with newer rows"));
    }
  }
}

bool RollingUpgrade::IsHeldBack() {
  const NodeNumber leader = world_.Leader();
  if (!MayStayAtOldLevel(world_.options()) || leader == kWorld) return false;
  const server::Server& server = *world_.node(leader).server();
  return std::ranges::any_of(server.state().nodes(), [&](const auto& row) {
    return row.second.feature_level() < kFeatureLevel &&
           !server.raft()->configuration().Contains(raft::NodeId(row.first));
  });
}

bool RollingUpgrade::Complete(Runner& runner) {
  world_.queue().CancelAll(owner_);
  for (NodeNumber number = 1; number <= world_.servers(); ++number) {
    if (world_.node(number).feature_level() < kFeatureLevel)
      Install(number, kFeatureLevel, Duration());
  }
  world_.HealAll();
  next_disarm_ = world_.now();
  // A server repeats a lost announcement after a minute at the latest.
  return runner.RunUntil(
      world_.now() + world_.options().liveness_time + Seconds(60),
      "the feature level rises after the upgrade",
      [this] { return ClusterLevel() == kFeatureLevel || IsHeldBack(); });
}

}  // namespace jaco::sim
