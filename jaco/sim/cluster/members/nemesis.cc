#include "jaco/sim/cluster/members/nemesis.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/founding.h"
#include "jaco/sim/cluster/members/loss.h"
#include "jaco/sim/cluster/world/zone_layout.h"

namespace jaco::sim {
namespace {

// Faults within a job strike at one of so many operations to come: some of them
// write what has arrived, the others what follows from it.
constexpr uint64_t kDiskOperationsMax = 48;
// A start takes about so many.
constexpr uint64_t kStartOperationsMax = 64;
// A tight disk has room for fewer than so many segments more.
constexpr uint64_t kSegmentsOfRoom = 6;

bool IsOfMembers(FaultKind kind) {
  return kind == FaultKind::kReconfigure || kind == FaultKind::kTransfer ||
         kind == FaultKind::kLeave || kind == FaultKind::kNeedlessSnapshot;
}

// Any number of voters, and perhaps learners among the others. An even number
// is not what a cluster is meant to have, but the core allows it.
raft::Configuration DrawConfiguration(Prng prng, NodeNumber servers) {
  std::vector<NodeNumber> nodes(servers);
  for (NodeNumber i = 0; i < servers; ++i) {
    nodes[i] = static_cast<NodeNumber>(i + 1);
    std::swap(nodes[i], nodes[prng.Below(uint64_t{i} + 1)]);
  }
  const uint64_t voters = prng.Between(1, servers);
  raft::Configuration target;
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto* list = &target.voters;
    if (i >= voters) {
      if (!prng.Chance(1, 4)) continue;
      list = &target.learners;
    }
    const server::InitialMember member = MemberOf(nodes[i]);
    list->push_back(member.id);
    target.addresses.emplace_back(member.id, member.address);
  }
  std::sort(target.voters.begin(), target.voters.end());
  std::sort(target.learners.begin(), target.learners.end());
  std::sort(target.addresses.begin(), target.addresses.end());
  return target;
}

// Servers in repair do not vote, so they must not be what is left.
bool SoundWithout(NodeNumber number, const World& world,
                  const raft::Configuration& configuration) {
  std::set<NodeNumber> lost = world.Damaged();
  if (lost.empty()) return true;
  lost.insert(number);
  return HasQuorumWithout(world, lost, configuration.Members());
}

bool NeedsUndoing(FaultKind kind) {
  return LinkFaults::NeedsUndoing(kind) || kind == FaultKind::kPause ||
         kind == FaultKind::kNoRoom || kind == FaultKind::kTightDisk ||
         kind == FaultKind::kReaddress;
}

}  // namespace

Nemesis::Nemesis(World& world, std::vector<Fault> schedule)
    : world_(world),
      schedule_(std::move(schedule)),
      owner_(world.queue().NewOwner()),
      links_(world.fabric(), world.queue(), world.servers(), owner_),
      triggered_fault_(world, owner_,
                       [this](const Fault& fault) { Strike(fault); }) {
  for (size_t i = 0; i < schedule_.size(); ++i) {
    const EventLabel label{EventKind::kFault, kWorld, schedule_[i].node,
                           static_cast<uint32_t>(schedule_[i].kind)};
    world.queue().Schedule(schedule_[i].at, owner_, label,
                           [this, i] { Strike(schedule_[i]); });
  }
}

void Nemesis::Stop() {
  world_.queue().CancelAll(owner_);
  triggered_fault_.Abandon();
  joiners_.Finish();
}

void Nemesis::Strike(const Fault& fault) {
  const FaultTarget target = TargetOf(fault, world_.Leader(), world_.servers());
  world_.trace().Note({EventKind::kStrike, target.node, target.peer,
                       static_cast<uint32_t>(fault.kind)},
                      FaultKindName(fault.kind));
  links_.ShowDetails(fault, target, NeedsUndoing(fault.kind), world_.trace());
  if (LinkFaults::Includes(fault.kind)) {
    links_.Strike(fault, target);
  } else if (IsOfMembers(fault.kind)) {
    StrikeMembers(fault, target);
  } else if (world_.node(target.node).up()) {
    StrikeNode(fault, target.node);
  }
  if (!NeedsUndoing(fault.kind)) return;
  const EventLabel label{EventKind::kUndo, kWorld, target.node,
                         static_cast<uint32_t>(fault.kind)};
  world_.queue().Schedule(world_.now() + fault.length, owner_, label,
                          [this, fault, target] { Undo(fault, target); });
}

void Nemesis::StrikeNode(const Fault& fault, NodeNumber node) {
  Prng prng(fault.draw);
  switch (fault.kind) {
    case FaultKind::kCrash:
      world_.Crash(node, DrawStop(prng, world_.options()), fault.length);
      break;
    case FaultKind::kCrashInJob: {
      const StopKind kind = DrawStop(prng, world_.options());
      world_.CrashInJob(node, prng.Between(1, kDiskOperationsMax), kind,
                        fault.length);
      break;
    }
    case FaultKind::kCrashAgain: {
      const StopKind kind = DrawStop(prng, world_.options());
      const uint64_t operations = prng.Between(1, kStartOperationsMax);
      world_.CrashAgain(node, kind, operations,
                        static_cast<int>(prng.Between(1, 3)), fault.length);
      break;
    }
    case FaultKind::kLaneStall:
      world_.node(node).StallLane(StalledLane(fault), fault.length);
      break;
    case FaultKind::kAmbush:
      triggered_fault_.Lay(fault);
      break;
    case FaultKind::kPause:
      world_.Pause(node);
      break;
    case FaultKind::kDiskStall:
      world_.node(node).StallDisk(fault.length);
      break;
    case FaultKind::kDiskError:
      world_.node(node).FailDiskAt(prng.Between(1, kDiskOperationsMax),
                                   SimFileSystem::Fault::kIoError);
      break;
    case FaultKind::kDiskFull:
      world_.node(node).FailDiskAt(prng.Between(1, kDiskOperationsMax),
                                   SimFileSystem::Fault::kNoSpace);
      break;
    case FaultKind::kBitRot:
      Damage(fault, node, DamageKind::kBitRot);
      break;
    case FaultKind::kLostWrite:
      Damage(fault, node, DamageKind::kLostWrite);
      break;
    case FaultKind::kMisdirectedWrite:
      Damage(fault, node, DamageKind::kMisdirectedWrite);
      break;
    case FaultKind::kMisplacedRecord:
      Damage(fault, node, DamageKind::kMisplacedRecord);
      break;
    case FaultKind::kDamageAgain:
      DamageTwice(fault, node);
      break;
    case FaultKind::kUnreadable:
      LoseSectors(fault, node);
      break;
    case FaultKind::kWipe:
      Wipe(fault, node);
      break;
    case FaultKind::kNoRoom:
      for (const NodeNumber full : FullDisks(fault, node)) {
        world_.node(full).FillDisk();
      }
      break;
    case FaultKind::kTightDisk:
      world_.node(node).FillDisk(
          prng.Below(world_.options().segment_bytes * kSegmentsOfRoom));
      break;
    case FaultKind::kReaddress:
      // Half of them start before their address is there.
      if (world_.TakeAddress(node) && prng.Chance(1, 2)) {
        world_.Crash(node, StopKind::kPowerLoss, fault.length / 2);
      }
      break;
    case FaultKind::kLongOff:
      SwitchOff(fault, node);
      break;
    case FaultKind::kWallJump:
      world_.node(node).JumpWall(prng.Between(Seconds(0), Seconds(7200)) -
                                 Seconds(3600));
      break;
    default:
      break;
  }
}

// For longer than a certificate is good; the others, if any, go on meanwhile.
void Nemesis::SwitchOff(const Fault& fault, NodeNumber node) {
  if (!world_.options().walk) return;
  constexpr Duration kLongerThanAYear = Seconds(400 * 24 * 3600);
  std::set<NodeNumber> off = {node};
  if (Prng(fault.draw).Chance(2, 3)) {
    for (NodeNumber i = 1; i <= world_.servers(); ++i) off.insert(i);
  }
  world_.SkipTime(off, kLongerThanAYear, fault.length);
}

void Nemesis::Damage(const Fault& fault, NodeNumber node, DamageKind kind) {
  if (!MayDamage(node)) return;
  world_.Damage(node, kind, fault.length, Prng(fault.draw));
}

// The second time it has read what the first left of its log, and got little of
// the rest.
void Nemesis::DamageTwice(const Fault& fault, NodeNumber node) {
  triggered_fault_.LayFor(Occasion::kRepair, fault);
  Damage(fault, node, DamageKind::kBitRot);
}

// Disks may be parts of one.
std::vector<NodeNumber> Nemesis::FullDisks(const Fault& fault,
                                           NodeNumber node) const {
  if (!Prng(fault.draw).Chance(1, 4)) return {node};
  std::vector<NodeNumber> all(world_.servers());
  std::iota(all.begin(), all.end(), NodeNumber{1});
  return all;
}

// Where members change, a server must not get to be needed while nobody knows
// what it has lost.
void Nemesis::LoseSectors(const Fault& fault, NodeNumber node) {
  if (!MayDamage(node)) return;
  Prng prng(fault.draw);
  const bool now = world_.options().MembersChange() || prng.Chance(1, 3);
  world_.LoseSectors(node, now, fault.length, prng);
}

void Nemesis::Wipe(const Fault& fault, NodeNumber node) {
  if (!world_.options().walk || !MayDamage(node)) return;
  if (world_.Wipe(node, fault.length)) joiners_.OnWiped(node);
}

// Where members change, no configuration that may be in force may need it.
bool Nemesis::MayDamage(NodeNumber node) {
  // A change of zones can make any server one of few voters at any time.
  if (HasZones(world_.options())) return false;
  // It may be the only one that knows where the others are.
  if (world_.options().HostsMove() && !world_.AllFound()) return false;
  if (!world_.options().MembersChange()) return CanSpareKeys(world_, node);
  std::set<NodeNumber> damaged = world_.Damaged();
  damaged.insert(node);
  if (!AllStarted(world_) || !CanSpare(world_, std::move(damaged))) {
    return false;
  }
  return !world_.options().voter_policy || VotersAreSettled();
}

// Until then a leader that still takes it for sound may make it the only voter
// of the next configuration, and a change from one voter to one tolerates no
// loss.
bool Nemesis::VotersAreSettled() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld) return false;
  const server::Server& server = *world_.node(leader).server();
  const raft::Raft& raft = *server.raft();
  const raft::Configuration& configuration = raft.configuration();
  const size_t voters = configuration.voters.size();
  if (configuration.IsJoint() || raft.configuration_index() > raft.commit() ||
      voters < 3 ||
      voters != server::VotersFor(configuration.Members().size())) {
    return false;
  }
  return !Departures::SomebodyLeaves(server.state());
}

// Whoever leads is asked, but for those who leave, in an event of its own.
void Nemesis::StrikeMembers(const Fault& fault, const FaultTarget& target) {
  const bool leave = fault.kind == FaultKind::kLeave;
  const NodeNumber leader = leave ? target.node : world_.Leader();
  if (leader == kWorld) return;
  world_.queue().Schedule(
      world_.now(), owner_,
      {EventKind::kTask, leader, kWorld, static_cast<uint32_t>(fault.kind)},
      [this, fault, target, leader] {
        if (!world_.node(leader).up()) return;
        server::Server& server = *world_.node(leader).server();
        if (fault.kind == FaultKind::kLeave) {
          departures_.Ask(leader, Prng(fault.draw));
        } else if (fault.kind == FaultKind::kTransfer) {
          server.TransferLeadership(world_.IdOf(target.peer)).IgnoreError();
        } else if (fault.kind == FaultKind::kNeedlessSnapshot) {
          SendSnapshot(fault, leader, target.peer);
        } else if (world_.options().walk) {
          Walk(Prng(fault.draw), leader);
        } else if (world_.options().voter_policy) {
          ChangeMembers(Prng(fault.draw), leader);
        } else {
          raft::Configuration target =
              DrawConfiguration(Prng(fault.draw), world_.servers());
          if (!HasQuorumWithout(world_, world_.Damaged(), target.voters))
            return;
          server.ChangeConfiguration(std::move(target),
                                     [](const absl::Status&) {});
        }
      });
}

// One step, once the voters are what they should be after the last one.
void Nemesis::Walk(Prng prng, NodeNumber leader) {
  const server::Server& server = *world_.node(leader).server();
  if (server.raft() == nullptr) return;
  const raft::Raft& raft = *server.raft();
  const raft::Configuration& configuration = raft.configuration();
  const size_t members = configuration.Members().size();
  if (configuration.IsJoint() ||
      configuration.voters.size() != server::VotersFor(members)) {
    return;
  }
  grown_ = grown_ || members == world_.servers();
  walked_ = walked_ || (grown_ && members == 1);
  if (walked_) return;
  if (!grown_) return joiners_.Begin(prng, configuration);
  if (IsRemoving() || Departures::SomebodyLeaves(server.state())) return;
  const std::vector<raft::NodeId> all = configuration.Members();
  raft::NodeId out = all[prng.Below(all.size())];
  if (configuration.Contains(removing_)) out = removing_;
  if (SoundWithout(world_.NumberOf(out), world_, configuration)) {
    Remove(leader, out);
  }
}

// Until there is an answer. Nobody gets one of a server that has crashed since.
bool Nemesis::IsRemoving() {
  if (asked_ == kWorld) return false;
  const SimNode& node = world_.node(asked_);
  return node.up() && node.starts() == asked_incarnation_;
}

// Where nobody knows what became of it, the next step is the same again.
void Nemesis::Remove(NodeNumber asked, raft::NodeId out) {
  removing_ = out;
  asked_ = asked;
  asked_incarnation_ = world_.node(asked).starts();
  departures_.Remove(
      asked, world_.NumberOf(out), /*force=*/false,
      [this](const absl::Status& status) {
        asked_ = kWorld;
        if (status.ok()) ++removals_;
        if (status.ok() || CodeOf(status) == ErrorCode::kConflict) {
          removing_ = raft::kNoNode;
        }
      });
}

// Adds one that is none or removes one of the members; the policy decides who
// votes.
void Nemesis::ChangeMembers(Prng prng, NodeNumber leader) {
  const raft::Raft* raft = world_.node(leader).server()->raft();
  if (raft == nullptr) return;
  const raft::Configuration& configuration = raft->configuration();
  const auto number =
      static_cast<NodeNumber>(prng.Between(1, world_.servers()));
  if (!configuration.Contains(MemberOf(number).id)) {
    departures_.Add(leader, number);
  } else if (prng.Chance(1, 2) && SoundWithout(number, world_, configuration)) {
    departures_.Remove(leader, number, /*force=*/false);
  }
}

// Half of them overtake appends: then the follower has acknowledged entries
// behind it, and does not know that they are committed.
void Nemesis::SendSnapshot(const Fault& fault, NodeNumber leader,
                           NodeNumber peer) {
  const auto send = [this, leader, peer] {
    if (!world_.node(leader).up()) return;
    world_.node(leader).server()->SendSnapshot(world_.IdOf(peer));
  };
  if (Prng(fault.draw).Chance(1, 2)) return send();
  // Nobody else may be elected meanwhile.
  const Duration wait =
      std::min(fault.length, world_.options().election_timeout / 4);
  const auto kind = static_cast<uint32_t>(fault.kind);
  world_.fabric().KeepBack(leader, peer, LinkFaults::HeadOfAppends());
  world_.queue().Schedule(world_.now() + wait, owner_,
                          {EventKind::kTask, leader, kWorld, kind}, send);
  world_.queue().Schedule(
      world_.now() + wait * 2, owner_, {EventKind::kUndo, kWorld, leader, kind},
      [this, leader, peer] { world_.fabric().LetPass(leader, peer); });
}

void Nemesis::Undo(const Fault& fault, const FaultTarget& target) {
  switch (fault.kind) {
    case FaultKind::kPause:
      world_.Resume(target.node);
      break;
    case FaultKind::kNoRoom:
      for (const NodeNumber full : FullDisks(fault, target.node)) {
        world_.node(full).MakeRoom();
      }
      break;
    case FaultKind::kTightDisk:
      world_.node(target.node).MakeRoom();
      break;
    case FaultKind::kReaddress:
      world_.GiveAddress(target.node, Prng(fault.draw + 1).Chance(2, 3));
      break;
    default:
      links_.Undo(fault, target);
  }
}

}  // namespace jaco::sim
