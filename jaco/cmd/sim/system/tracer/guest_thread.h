// The processes and threads of a node, as the tracer knows them.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_THREAD_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_THREAD_H_

#include <poll.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/guest_timer.h"
#include "jaco/cmd/sim/system/tracer/spin_loop.h"
#include "jaco/cmd/sim/system/tracer/tracee.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim {

struct GuestThread;

struct GuestProcess {
  pid_t pid = 0;  // In the simulator's PID namespace.
  int id = 0;     // In the node's.
  std::string name;
  env::Descriptor pidfd;
  // The address of the vDSO. 0 while the first process runs the simulator's own
  // code.
  uint64_t vdso = 0;
  Duration cpu_time;
  std::vector<GuestThread*> threads;  // The first has the process's ID.
  // By the ID of timer_create. kAlarmTimer is that of alarm and setitimer.
  std::map<int, std::unique_ptr<GuestTimer>> timers;
  static constexpr int kAlarmTimer = -1;
};

// The progress of a system call that has had to wait. Its handler runs again
// whenever the thread is woken.
struct CallProgress {
  bool has_waited = false;
  std::optional<Instant> deadline;  // On the node's clock.
  size_t bytes_done = 0;
  // Set when a futex wake or the disk completes the call.
  std::optional<long> result;
};

// What wakes a blocked thread, besides signals and its deadline.
struct WakeConditions {
  struct Futex {
    uint64_t address;
    bool is_private;
    uint32_t bits;
    uint64_t order;  // Earlier waiters are woken first.
  };

  std::vector<pollfd> polled = {};
  std::vector<env::Descriptor> descriptors = {};  // Those in `polled`.
  std::optional<Futex> futex = {};
};

struct GuestThread {
  enum class Phase : uint8_t {
    kAtCall,   // Its call has not been handled, or has not finished.
    kReady,    // It continues when it is resumed.
    kInVfork,  // It waits for its child's exec or exit.
    kExited,   // The first thread has exited, and stays for the others.
  };

  GuestThread(pid_t tid, GuestProcess& owner)
      : tracee(tid, owner.pid), process(owner) {}

  Tracee tracee;
  GuestProcess& process;
  int id = 0;  // In the node's PID namespace.
  Phase phase = Phase::kReady;
  bool blocked = false;
  CallProgress progress;
  WakeConditions wake;
  EventId timer = 0;
  // Set if a signal may have been sent since the thread last ran.
  bool may_have_signal = false;
  // Grows with each call that neither waits nor moves data.
  int idleness = 0;
  int prints_since_wait = 0;
  long last_call = -1;
  // Set while the thread waits in a loop without calls.
  std::optional<SpinLoop> spin;
  int spin_turns = 0;            // Since its last call.
  uint64_t cleared_at_exit = 0;  // See set_tid_address(2).
  int vfork_parent = 0;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_THREAD_H_
