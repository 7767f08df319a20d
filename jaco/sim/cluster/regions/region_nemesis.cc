#include "jaco/sim/cluster/regions/region_nemesis.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/regions/region_port.h"

namespace jaco::sim {

ClientKind RegionOutageKind(const SwarmOptions& options) {
  return {"region-outages",
          HasRegions(options) ? 1 : 0,
          Seconds(6),
          {{"region-partition", 3},
           {"region-one-way-cut", 2},
           {"region-cut-server", 1},
           {"region-freeze", 2},
           {"region-crash", 1}}};
}

RegionNemesis::RegionNemesis(RegionWorld& world)
    : world_(world),
      site_(world.site()),
      nodes_(static_cast<NodeNumber>(world.options().servers +
                                     world.options().spares)),
      owner_(site_.queue().NewOwner()),
      links_(site_.fabric(), site_.queue(), nodes_, owner_) {}

// "The leader" is that of the peer's region.
void RegionNemesis::Strike(const Fault& fault) {
  const RegionCluster* const cluster = world_.ClusterOf(fault.peer);
  const FaultTarget target = TargetOf(
      fault, cluster == nullptr ? kWorld : LeaderOf(world_.drill(), *cluster),
      nodes_);
  site_.trace().Note({EventKind::kStrike, target.node, target.peer,
                      static_cast<uint32_t>(fault.kind)},
                     FaultKindName(fault.kind));
  links_.ShowDetails(fault, target, fault.kind != FaultKind::kReset,
                     site_.trace());
  if (LinkFaults::Includes(fault.kind)) {
    links_.Strike(fault, target);
  } else if (site_.at(target.node).up()) {
    StrikeServer(fault, target.node);
  }
  if (fault.kind == FaultKind::kReset) ResetStreams(fault, target);
  if (LinkFaults::NeedsUndoing(fault.kind)) {
    UndoAfter(fault.length,
              [this, fault, target] { links_.Undo(fault, target); });
  }
  world_.NoteFaults();
}

void RegionNemesis::StrikeServer(const Fault& fault, NodeNumber node) {
  Prng prng(fault.draw);
  const StopKind stop = DrawStop(prng, world_.options());
  SimComputer& computer = site_.at(node).computer();
  world_.outages().Disturb(node, site_.now() + fault.length);
  if (fault.kind == FaultKind::kCrash) return Crash(node, stop, fault.length);
  if (fault.kind == FaultKind::kPause) return Pause(node, fault.length);
  if (fault.kind == FaultKind::kDiskStall)
    return computer.StallDisk(fault.length);
  computer.CutOffAt(prng.Between(1, 12), stop);
  UndoAfter(fault.length, [&computer] {
    if (computer.on()) computer.HealDisk();
  });
}

// Half of the resets also break all links of the server to other regions.
void RegionNemesis::ResetStreams(const Fault& fault,
                                 const FaultTarget& target) {
  world_.outages().Disturb(target.node, site_.now());
  if (!site_.at(target.node).up()) return;
  StreamHost& streams = RegionPort::Of(site_.at(target.node)).streams();
  for (NodeNumber peer = 1; peer <= nodes_; ++peer) {
    if (peer == target.peer || fault.draw % 2 == 0)
      streams.ResetStreamsWith(peer);
  }
}

void RegionNemesis::Strike(const Operation& outage) {
  Prng prng(outage.draw);
  const RegionCluster& region = world_.PickRegion(prng);
  const Duration length = prng.Between(Milliseconds(200), Seconds(10));
  ServerList here = region.servers;
  // The region may still reach a third one.
  ServerList there = world_.ServersOf(world_.PickRegion(prng).name());
  if (world_.ClusterOf(there[0])->name() == region.name())
    there = world_.ServersOf();
  std::erase_if(there, [&](NodeNumber node) {
    return world_.ClusterOf(node) == &region;
  });
  site_.Narrate(absl::StrCat(outage.what, " of ", region.name(), " for ",
                             length.milliseconds(), " ms"));
  if (outage.what == "region-freeze") {
    for (const NodeNumber node : here) Pause(node, length);
  } else if (outage.what == "region-crash") {
    const StopKind stop = DrawStop(prng, world_.options());
    for (const NodeNumber node : here) Crash(node, stop, length);
  } else {
    if (outage.what == "region-cut-server")
      here = {here[prng.Below(here.size())]};
    if (prng.Chance(1, 2)) std::swap(here, there);
    Cut(here, there, length);
    if (outage.what != "region-one-way-cut") Cut(there, here, length);
  }
  world_.NoteFaults();
}

void RegionNemesis::Crash(NodeNumber node, StopKind kind, Duration down_for) {
  if (!site_.at(node).up()) return;
  ++crashes_;
  world_.outages().Disturb(node, site_.now() + down_for);
  site_.Crash(node, kind, down_for);
}

void RegionNemesis::Pause(NodeNumber node, Duration length) {
  if (pauses_[node]++ == 0) {
    site_.trace().Note({EventKind::kPause, node});
    site_.queue().Pause(node);
  }
  UndoAfter(length, [this, node] {
    if (--pauses_[node] == 0) Resume(node);
  });
}

void RegionNemesis::Resume(NodeNumber node) {
  if (!site_.queue().IsPaused(node)) return;
  site_.trace().Note({EventKind::kResume, node});
  site_.queue().Resume(node);
}

void RegionNemesis::Cut(const ServerList& from, const ServerList& to,
                        Duration length) {
  for (const NodeNumber a : from) {
    for (const NodeNumber b : to) site_.fabric().Cut(a, b);
  }
  UndoAfter(length, [this, from, to] {
    for (const NodeNumber a : from) {
      for (const NodeNumber b : to) site_.fabric().Mend(a, b);
    }
  });
}

void RegionNemesis::UndoAfter(Duration length, env::Task undo) {
  site_.queue().Schedule(site_.now() + length, owner_, {EventKind::kClient},
                         [this, undo = std::move(undo)]() mutable {
                           world_.NoteFaults();
                           undo();
                           world_.NoteFaults();
                         });
}

void RegionNemesis::Heal() {
  site_.trace().Note({EventKind::kPhase}, "liveness");
  world_.NoteFaults();
  site_.queue().CancelAll(owner_);
  site_.fabric().Calm();
  world_.drill().faults.Heal();
  for (NodeNumber node = 1; node <= kNodesMax; ++node) Resume(node);
  world_.NoteFaults();
}

}  // namespace jaco::sim
