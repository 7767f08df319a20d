// Stops a traced thread that runs for too long without a system call, or that
// blocks in the kernel. It counts the thread's CPU time, so that a busy machine
// does not cause a false alarm.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <ctime>

#include "jaco/base/time.h"

namespace jaco::sim {

// A process has at most one at a time.
class Watchdog {
 public:
  explicit Watchdog(Duration limit);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  // Why the watchdog has sent SIGSTOP to a thread, if it has.
  enum class Alarm : uint8_t { kNone, kBusy, kStuck };
  enum class Watch : uint8_t {
    kForStuck,
    kForBusy,    // Also stops a thread that has been computing for a moment.
    kContinued,  // The same, and the time of the last wait counts as well.
    kStep,  // Like kForStuck, and the time of the last wait counts as well.
  };

  // Call these around a wait for a thread.
  static void Begin(pid_t pid, pid_t tid, Watch watch);
  static Alarm End();

 private:
  timer_t timer_{};
  struct sigaction replaced_ {};
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_
