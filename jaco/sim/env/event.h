// What happens in a simulated world, by name.

#ifndef JACO_SIM_ENV_EVENT_H_
#define JACO_SIM_ENV_EVENT_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Nodes count from 1, as their raft::NodeId does; 0 is the world itself.
using NodeNumber = uint8_t;
inline constexpr NodeNumber kWorld = 0;
inline constexpr int kNodesMax = 9;

// Appended to only: the numbers are in trace hashes.
enum class EventKind : uint8_t {
  // Events of a node: they wait while it is paused and, but for kFrame, die
  // with its incarnation.
  kTask,
  kTimer,
  kFrame,
  kPeerDown,
  kDiskJob,
  kDiskDone,
  // Events of the world.
  kFault,
  kUndo,
  kClient,
  kRestart,
  // Not events of their own: what one of the above did.
  kState,
  kDrop,
  kDuplicate,
  kFile,
  kStart,
  kStarted,
  kFounded,
  kFailed,
  kCrash,
  kPause,
  kResume,
  kStrike,
  kCall,
  kReply,
  kPhase,
  kLog,
  kTransmit,  // of the world: a frame leaves a narrow link
  // For observers only.
  kSend,    // a node hands a frame to a link
  kAsk,     // a node asks for a disk job
  kStream,  // An event: bytes or a close arrive on a byte stream.
  // For observers only. Each of these lines belongs to a track.
  kInvoke,      // A client starts an operation.
  kReturn,      // The operation ends.
  kWatch,       // A watch is created, receives a response or ends.
  kLease,       // A lease or lock is granted, renewed or lost.
  kHost,        // The status of a node that runs tasks changes.
  kAllocation,  // The status of an allocation changes.
  kDeployment,  // The status of a deployment changes.
  kSyscall,     // Not an event: an unmodified program makes a system call.
  kVolume,      // For observers only: the state of a volume's copy changes.
};

inline constexpr int kEventKinds = static_cast<int>(EventKind::kVolume) + 1;

// As "disk-done".
absl::string_view EventKindName(EventKind kind);

struct EventLabel {
  EventKind kind = EventKind::kTask;
  NodeNumber node = kWorld;  // whose event it is
  NodeNumber peer = kWorld;  // a frame's sender
  uint32_t amount = 0;       // bytes of a frame, lane of a job, ...
};

}  // namespace jaco::sim

#endif  // JACO_SIM_ENV_EVENT_H_
