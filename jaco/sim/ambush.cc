#include "jaco/sim/ambush.h"

#include <iterator>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/sim/link_faults.h"

namespace jaco::sim {
namespace {

// Between a moment and what waited for it, on average.
constexpr Duration kShortly = Milliseconds(1);

Occasion DrawOccasion(Prng& prng) {
  constexpr Occasion kDraws[] = {Occasion::kSnapshot, Occasion::kSnapshot,
                                 Occasion::kVoteRequest, Occasion::kNewMembers};
  return kDraws[prng.Below(std::size(kDraws))];
}

// `meets` strikes `to`, which a part of a snapshot is about to reach.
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
      // The next leader may send one of its own while this one is under way.
      meets.kind = FaultKind::kTransfer;
      break;
    case 3:
    case 4: {
      // The snapshot is on the disk before the log says so.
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

// The voter restarts before it hears of the request, and hears nothing of the
// leader that it promised to wait: it may have forgotten that by then.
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

// The leader gives it up, leads on, and fails just before the other one hears
// of the hand-over, and of nothing since.
std::vector<Fault> MeetHandOver(Fault meets, NodeNumber leader,
                                Duration election_timeout, Prng& prng) {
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

// The snapshot may arrive before the news that it is committed.
Fault MeetSnapshotDue(Fault meets, NodeNumber leader) {
  meets.kind = FaultKind::kNeedlessSnapshot;
  meets.peer = std::exchange(meets.node, leader);
  return meets;
}

// The leader alone has them, and perhaps for long.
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

Ambush::Ambush(World& world, EventOwner owner,
               absl::AnyInvocable<void(const Fault&)> strike)
    : world_(world), owner_(owner), strike_(std::move(strike)) {
  world.SetOccasionObserver(
      [this](Occasion occasion, NodeNumber at, NodeNumber peer) {
        OnOccasion(occasion, at, peer);
      });
}

Ambush::~Ambush() { world_.SetOccasionObserver(nullptr); }

void Ambush::Lay(const Fault& fault) {
  Prng prng(fault.draw);
  LayFor(DrawOccasion(prng), fault);
  if (prng.Chance(1, 4)) LayFor(Occasion::kHandOver, fault);
  if (prng.Chance(1, 2)) LayFor(Occasion::kSnapshotDue, fault);
}

void Ambush::LayFor(Occasion occasion, const Fault& fault) {
  waiting_[static_cast<size_t>(occasion)] = fault;
  if (occasion != Occasion::kVoteRequest) return;
  // A follower that does not hear the leader asks for votes soon.
  Fault provocation = fault;
  provocation.kind = FaultKind::kClog;
  provocation.node = kTheLeader;
  provocation.length = world_.options().election_timeout * 3;
  strike_(provocation);
}

void Ambush::OnOccasion(Occasion occasion, NodeNumber at, NodeNumber peer) {
  auto& waiting = waiting_[static_cast<size_t>(occasion)];
  if (!waiting.has_value()) return;
  const Fault laid = *std::exchange(waiting, std::nullopt);
  for (const Fault& fault : FaultsAt(occasion, at, peer, laid)) {
    // A frame that is just being sent is met, too.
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

std::vector<Fault> Ambush::FaultsAt(Occasion occasion, NodeNumber at,
                                    NodeNumber peer, const Fault& laid) const {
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
      return MeetHandOver(meets, at, world_.options().election_timeout, prng);
    case Occasion::kSnapshotDue:
      return {MeetSnapshotDue(meets, at)};
    case Occasion::kNewMembers:
      break;
  }
  return {MeetNewMembers(meets, world_.options().propose_timeout, prng)};
}

}  // namespace jaco::sim
