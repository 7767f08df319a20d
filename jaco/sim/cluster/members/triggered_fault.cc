#include "jaco/sim/cluster/members/triggered_fault.h"

#include <iterator>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/sim/faults/link_faults.h"

namespace jaco::sim {
namespace {

// The mean delay between a trigger and the fault that waited for it.
constexpr Duration kShortly = Milliseconds(1);

Occasion DrawOccasion(Prng& prng) {
  constexpr Occasion kDraws[] = {Occasion::kSnapshot, Occasion::kSnapshot,
                                 Occasion::kVoteRequest, Occasion::kNewMembers};
  return kDraws[prng.Below(std::size(kDraws))];
}

// Returns the faults for a snapshot transfer. `meets` targets the node that is
// about to receive a snapshot chunk from `from`.
std::vector<Fault> MeetSnapshot(Fault meets, NodeNumber from, Prng& prng) {
  meets.at = meets.at + prng.Tail(kShortly);
  switch (prng.Below(8)) {
    case 0:
      meets.kind = FaultKind::kCrash;
      meets.node = from;
      break;
    case 1:
      meets.kind = FaultKind::kReset;
      break;
    case 2:
      // The next leader may send its own snapshot while this transfer is in
      // progress.
      meets.kind = FaultKind::kTransfer;
      break;
    case 3:
    case 4: {
      // Crash the node when the snapshot is on disk but not yet recorded in the
      // log.
      Fault crash = meets;
      crash.kind = FaultKind::kCrash;
      crash.at = meets.at + prng.Between(Duration(), meets.length);
      meets.kind = FaultKind::kLaneStall;
      meets.draw = kStallOfLog;
      return {meets, crash};
    }
    default:
      meets.kind = FaultKind::kCrashInJob;
  }
  return {meets};
}

// Returns faults that restart the voter before the vote request arrives and cut
// it off from the leader. The restarted voter may have forgotten that it
// promised the leader not to vote for others.
std::vector<Fault> MeetVoteRequest(Fault meets, NodeNumber candidate,
                                   Duration election_timeout, Prng& prng) {
  meets.kind = FaultKind::kCrash;
  meets.length = prng.Tail(kShortly);
  Fault request = meets;
  request.kind = FaultKind::kClog;
  request.node = candidate;
  request.peer = meets.node;
  request.length =
      election_timeout / 2 + prng.Between(Duration(), election_timeout / 4);
  Fault leader = request;
  leader.node = kTheLeader;
  leader.length = election_timeout;
  return {request, leader, meets};
}

// Returns faults that delay a leadership transfer until the leader has aborted
// it and resumed leading. The leader then crashes just before the target
// receives the transfer request, and the target sees no later message.
std::vector<Fault> MeetLeadershipTransfer(Fault meets, NodeNumber leader,
                                          Duration election_timeout,
                                          Prng& prng) {
  Fault link = meets;
  link.kind = FaultKind::kClog;
  link.node = leader;
  link.peer = meets.node;
  link.length =
      election_timeout * 5 / 4 + prng.Between(Duration(), election_timeout / 2);
  meets.kind = FaultKind::kCrash;
  meets.node = leader;
  meets.at =
      meets.at + link.length - prng.Between(Duration(), election_timeout / 8);
  return {link, meets};
}

// Returns a fault that sends an unneeded snapshot, which may arrive before the
// follower learns that the snapshot's entries are committed.
Fault MeetSnapshotDue(Fault meets, NodeNumber leader) {
  meets.kind = FaultKind::kNeedlessSnapshot;
  meets.peer = std::exchange(meets.node, leader);
  return meets;
}

// Returns a fault for the moment when only the leader has a new configuration.
// The fault may delay the configuration's replication for a long time.
Fault MeetNewMembers(Fault meets, Duration propose_timeout, Prng& prng) {
  switch (prng.Below(4)) {
    case 0:
      meets.kind = FaultKind::kCrash;
      meets.at = meets.at + prng.Tail(kShortly);
      break;
    case 1:
      meets.kind = FaultKind::kNoRoom;
      meets.length = meets.length + propose_timeout;
      break;
    default:
      meets.kind = FaultKind::kIsolate;
  }
  return meets;
}

}  // namespace

TriggeredFault::TriggeredFault(World& world, EventOwner owner,
                               absl::AnyInvocable<void(const Fault&)> strike)
    : world_(world), owner_(owner), strike_(std::move(strike)) {
  world.SetOccasionObserver(
      [this](Occasion occasion, NodeNumber at, NodeNumber peer) {
        OnOccasion(occasion, at, peer);
      });
}

TriggeredFault::~TriggeredFault() { world_.SetOccasionObserver(nullptr); }

void TriggeredFault::Lay(const Fault& fault) {
  Prng prng(fault.draw);
  LayFor(DrawOccasion(prng), fault);
  if (prng.Chance(1, 4)) LayFor(Occasion::kHandOver, fault);
  if (prng.Chance(1, 2)) LayFor(Occasion::kSnapshotDue, fault);
}

void TriggeredFault::LayFor(Occasion occasion, const Fault& fault) {
  waiting_[static_cast<size_t>(occasion)] = fault;
  if (occasion != Occasion::kVoteRequest) return;
  // Cut a follower off from the leader so that it soon requests votes.
  Fault provocation = fault;
  provocation.kind = FaultKind::kClog;
  provocation.node = kTheLeader;
  provocation.length = world_.options().election_timeout * 3;
  strike_(provocation);
}

void TriggeredFault::OnOccasion(Occasion occasion, NodeNumber at,
                                NodeNumber peer) {
  auto& waiting = waiting_[static_cast<size_t>(occasion)];
  if (!waiting.has_value()) return;
  const Fault laid = *std::exchange(waiting, std::nullopt);
  for (const Fault& fault : FaultsAt(occasion, at, peer, laid)) {
    // Inject the fault immediately so that it also affects the frame being
    // sent.
    if (LinkFaults::Includes(fault.kind) && fault.at == world_.now()) {
      strike_(fault);
      continue;
    }
    const EventLabel label{EventKind::kFault, kWorld, fault.node,
                           static_cast<uint32_t>(fault.kind)};
    world_.queue().Schedule(fault.at, owner_, label,
                            [this, fault] { strike_(fault); });
  }
}

std::vector<Fault> TriggeredFault::FaultsAt(Occasion occasion, NodeNumber at,
                                            NodeNumber peer,
                                            const Fault& laid) const {
  Prng prng(laid.draw + 1);
  const Fault meets{.at = world_.now(),
                    .node = peer,
                    .peer = laid.peer,
                    .length = laid.length,
                    .draw = prng.Next()};
  switch (occasion) {
    case Occasion::kSnapshot:
      return MeetSnapshot(meets, at, prng);
    case Occasion::kVoteRequest:
      return MeetVoteRequest(meets, at, world_.options().election_timeout,
                             prng);
    case Occasion::kRepair: {
      Fault again = meets;
      again.kind = FaultKind::kBitRot;
      return {again};
    }
    case Occasion::kHandOver:
      return MeetLeadershipTransfer(meets, at,
                                    world_.options().election_timeout, prng);
    case Occasion::kSnapshotDue:
      return {MeetSnapshotDue(meets, at)};
    case Occasion::kNewMembers:
      break;
  }
  return {MeetNewMembers(meets, world_.options().propose_timeout, prng)};
}

}  // namespace jaco::sim
