// Stops a traced thread that runs for too long without a system call, or that
// blocks in the kernel. It counts the thread's CPU time, so that a busy machine
// does not cause a false alarm.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_

#include <sys/types.h>

#include <csignal>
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

  // Call these around a wait for a thread. `End` returns true if the watchdog
  // has sent it SIGSTOP.
  static void Begin(pid_t pid, pid_t tid);
  static bool End();

 private:
  timer_t timer_{};
  struct sigaction replaced_ {};
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_WATCHDOG_H_
