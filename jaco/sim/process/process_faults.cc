#include "jaco/sim/process/process_faults.h"

#include <utility>

#include "jaco/base/prng.h"
#include "jaco/sim/process/file_corruption.h"

namespace jaco::sim {
namespace {

// A fault during a disk job hits one of this many upcoming file operations.
constexpr uint64_t kOperationsMax = 24;
// A nearly full disk has fewer than this many free bytes.
constexpr uint64_t kRoomMax = 16384;

bool LastsUntilUndone(FaultKind kind) {
  return LinkFaults::NeedsUndoing(kind) || kind == FaultKind::kPause ||
         kind == FaultKind::kNoRoom || kind == FaultKind::kTightDisk;
}

}  // namespace

bool ProcessFaults::Includes(FaultKind kind) {
  switch (kind) {
    case FaultKind::kCrash:
    case FaultKind::kCrashInJob:
    case FaultKind::kPause:
    case FaultKind::kDiskStall:
    case FaultKind::kLaneStall:
    case FaultKind::kDiskError:
    case FaultKind::kDiskFull:
    case FaultKind::kNoRoom:
    case FaultKind::kTightDisk:
    case FaultKind::kWallJump:
      return true;
    default:
      return LinkFaults::Includes(kind);
  }
}

ProcessFaults::ProcessFaults(ProcessWorld& world, std::vector<Fault> schedule,
                             NodeNumber nodes)
    : world_(world),
      schedule_(std::move(schedule)),
      owner_(world.queue().NewOwner()),
      nodes_(nodes),
      links_(world.fabric(), world.queue(), nodes, owner_) {
  for (const Fault& fault : schedule_) {
    world_.queue().Schedule(fault.at, owner_,
                            {EventKind::kFault, kWorld, fault.node,
                             static_cast<uint32_t>(fault.kind)},
                            [this, &fault] { Strike(fault); });
  }
}

void ProcessFaults::Strike(const Fault& fault) {
  const FaultTarget target = TargetOf(fault, world_.Leader(), nodes_);
  world_.trace().Note({EventKind::kStrike, target.node, target.peer,
                       static_cast<uint32_t>(fault.kind)},
                      FaultKindName(fault.kind));
  links_.ShowDetails(fault, target, LastsUntilUndone(fault.kind),
                     world_.trace());
  if (LinkFaults::Includes(fault.kind)) {
    links_.Strike(fault, target);
  } else if (fault.kind == FaultKind::kReconfigure) {
    RequestMembershipChange(fault, target);
  } else if (IsFileCorruption(fault.kind)) {
    world_.Corrupt(target.node, fault.kind, fault.draw, fault.length);
  } else if (world_.computer(target.node).on()) {
    StrikeServer(fault, target.node);
  }
  if (!LastsUntilUndone(fault.kind)) return;
  world_.queue().Schedule(world_.now() + fault.length, owner_,
                          {EventKind::kUndo, kWorld, target.node,
                           static_cast<uint32_t>(fault.kind)},
                          [this, &fault, target] { Undo(fault, target); });
}

void ProcessFaults::StrikeServer(const Fault& fault, NodeNumber number) {
  SimComputer& computer = world_.computer(number);
  Prng prng(fault.draw);
  switch (fault.kind) {
    case FaultKind::kCrash:
      return world_.Crash(number, DrawStop(prng, world_.options()),
                          fault.length);
    case FaultKind::kCrashInJob: {
      const StopKind kind = DrawStop(prng, world_.options());
      return world_.CrashInJob(number, prng.Between(1, kOperationsMax), kind,
                               fault.length);
    }
    case FaultKind::kPause:
      return world_.Pause(number);
    case FaultKind::kDiskStall:
      return computer.StallDisk(fault.length);
    case FaultKind::kLaneStall:
      return computer.StallLane(StalledLane(fault), fault.length);
    case FaultKind::kDiskError:
      return computer.FailDiskAt(prng.Between(1, kOperationsMax),
                                 SimFileSystem::Fault::kIoError);
    case FaultKind::kDiskFull:
      return computer.FailDiskAt(prng.Between(1, kOperationsMax),
                                 SimFileSystem::Fault::kNoSpace);
    case FaultKind::kNoRoom:
      return computer.FillDisk();
    case FaultKind::kTightDisk:
      return computer.FillDisk(prng.Below(kRoomMax));
    case FaultKind::kWallJump:
      return computer.JumpWall(prng.Between(Seconds(0), Seconds(7200)) -
                               Seconds(3600));
    default:
      return;
  }
}

void ProcessFaults::RequestMembershipChange(const Fault& fault,
                                            const FaultTarget& target) {
  const NodeNumber leader = world_.Leader();
  const NodeNumber asked = leader == kWorld ? target.peer : leader;
  if (!world_.computer(asked).on()) return;
  // Additions are more common, so that the cluster does not stay tiny.
  const MembershipRequest request{.node = target.node,
                                  .add = Prng(fault.draw).Chance(2, 3)};
  world_.computer(asked).hardware().loop.Post(
      [&world = world_, asked, request] {
        world.trace().Note(
            {EventKind::kLog, asked, request.node},
            request.add ? "operator: add member" : "operator: remove member");
        world.trial().ChangeMembership(request, *world.process(asked));
      });
}

void ProcessFaults::Undo(const Fault& fault, const FaultTarget& target) {
  switch (fault.kind) {
    case FaultKind::kPause:
      return world_.Resume(target.node);
    case FaultKind::kNoRoom:
    case FaultKind::kTightDisk:
      return world_.computer(target.node).MakeRoom();
    default:
      return links_.Undo(fault, target);
  }
}

}  // namespace jaco::sim
