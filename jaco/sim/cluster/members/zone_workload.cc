#include "jaco/sim/cluster/members/zone_workload.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/cluster/members/loss.h"
#include "jaco/sim/cluster/members/settled.h"
#include "jaco/sim/cluster/members/voter_spread.h"
#include "jaco/sim/cluster/world/zone_layout.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

constexpr char kVoterSpread[] = "voter_spread";
// A server repeats a lost announcement after a minute at the latest.
constexpr Duration kAnnouncementDelayMax = Seconds(60);

}  // namespace

ClientKind ZoneClientKind(const SwarmOptions& options) {
  return {"zones",
          HasZones(options) ? 1 : 0,
          std::max(options.fault_time / 4, Milliseconds(100)),
          {{"zone-off", 1}, {"zone-cut", 1}}};
}

ZoneWorkload::ZoneWorkload(World& world,
                           const std::vector<Operation>& operations)
    : world_(world), owner_(world.queue().NewOwner()) {
  const ClientKind kind = ZoneClientKind(world.options());
  for (const Operation& operation : operations) {
    if (!kind.Includes(operation.what)) continue;
    world.queue().Schedule(operation.at, owner_, {EventKind::kClient},
                           [this, operation] { Strike(operation); });
  }
}

// Returns a random server and all others in its zone.
std::set<NodeNumber> ZoneWorkload::ServersOfZone(Prng& prng) {
  const auto first = static_cast<NodeNumber>(prng.Between(1, world_.servers()));
  const std::string zone = ZoneSettingsOf(world_, first).zone;
  std::set<NodeNumber> servers = {first};
  for (NodeNumber i = 1; i <= world_.servers() && !zone.empty(); ++i) {
    if (ZoneSettingsOf(world_, i).zone == zone) servers.insert(i);
  }
  return servers;
}

void ZoneWorkload::Strike(const Operation& operation) {
  Prng prng(operation.draw);
  const std::set<NodeNumber> zone = ServersOfZone(prng);
  const Duration length = Milliseconds(100) * (int64_t{1} << prng.Below(7));
  world_.trace().Note({EventKind::kStrike, *zone.begin()}, operation.what);
  if (operation.what == "zone-off") {
    for (const NodeNumber number : zone) {
      world_.Crash(number, StopKind::kPowerLoss, length);
    }
    return;
  }
  SetCut(zone, true);
  world_.queue().Schedule(world_.now() + length, owner_, {EventKind::kClient},
                          [this, zone] { SetCut(zone, false); });
}

void ZoneWorkload::SetCut(const std::set<NodeNumber>& zone, bool is_cut) {
  const auto change = is_cut ? &Fabric::Cut : &Fabric::Mend;
  for (const NodeNumber inside : zone) {
    for (NodeNumber other = 1; other <= world_.servers(); ++other) {
      if (zone.contains(other)) continue;
      (world_.fabric().*change)(inside, other);
      (world_.fabric().*change)(other, inside);
    }
  }
}

void ZoneWorkload::AfterEvent() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return;
  const server::Server& server = *world_.node(leader).server();
  if (server.raft() == nullptr) return;
  const raft::Configuration& configuration = server.raft()->configuration();
  const std::pair leadership(leader, server.raft()->term());
  if (std::exchange(leadership_, leadership) != leadership) barred_.clear();
  const std::vector<raft::NodeId> barred = std::exchange(barred_, {});
  for (const auto& [number, row] : server.state().nodes()) {
    const raft::NodeId id(number);
    if (!row.non_voter()) continue;
    if (!configuration.IsVoter(id)) {
      barred_.push_back(id);
    } else if (std::ranges::count(barred, id) > 0) {
      world_.findings().Report(
          kVoterSpread,
          absl::StrCat("node ", int{leader}, " promotes the explicit nonvoter ",
                       number));
    }
  }
}

bool ZoneWorkload::Pass(Runner& runner, Duration time) {
  const Instant end = world_.now() + time;
  world_.queue().Schedule(end, kWorldOwner, {EventKind::kPhase}, [] {});
  return runner.RunUntil(end, "", [] { return false; });
}

bool ZoneWorkload::AwaitSpread(Runner& runner) {
  const Instant deadline =
      world_.now() + world_.options().liveness_time + kAnnouncementDelayMax;
  while (!AllStarted(world_) || !IsSettled(world_, {})) {
    if (world_.now() >= deadline) {
      const std::string defect = SpreadDefectOf(world_);
      if (defect.empty()) {
        return runner.RunUntil(deadline, "all members follow one leader",
                               [] { return false; });
      }
      world_.findings().Report(kVoterSpread, defect);
      return false;
    }
    if (!Pass(runner, Milliseconds(50))) return false;
  }
  return true;
}

bool ZoneWorkload::Complete(Runner& runner) {
  if (!AwaitSpread(runner)) return false;
  Prng prng = MakeStream(world_.seed(), Stream::kLoss, 1);
  const std::set<NodeNumber> zone = ServersOfZone(prng);
  const raft::Configuration& members =
      world_.node(world_.Leader()).server()->raft()->configuration();
  if (!HasQuorumWithout(world_, zone, members.voters) ||
      (world_.options().member_quorum &&
       !HasQuorumWithout(world_, zone, members.Members()))) {
    return true;
  }
  world_.trace().Note({EventKind::kPhase}, "a zone is lost");
  const Duration wait = world_.options().liveness_time;
  for (const NodeNumber number : zone) {
    world_.Crash(number, StopKind::kPowerLoss, wait * 4);
  }
  // A leader without a quorum steps down within two election timeouts.
  const auto commits = [this] {
    const NodeNumber leader = world_.Leader();
    if (leader == kWorld) return false;
    const raft::Raft& raft = *world_.node(leader).server()->raft();
    return raft.commit() == raft.last().index &&
           raft.last().term == raft.term();
  };
  if (!Pass(runner, world_.options().election_timeout * 4) ||
      !runner.RunUntil(world_.now() + wait, "the other zones commit",
                       commits)) {
    return false;
  }
  world_.HealAll();
  return AwaitSpread(runner);
}

}  // namespace jaco::sim
