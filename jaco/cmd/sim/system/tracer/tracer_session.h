// Prepares this process for tracing programs, for the length of one run.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACER_SESSION_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACER_SESSION_H_

#include <sched.h>

#include <csignal>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/watchdog.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {

// Only one thread of a run executes at a time, and switching between threads is
// several times faster on one core. The session therefore pins the process, and
// with it the programs, to a core that no other session has claimed.
class TracerSession {
 public:
  // `hang_limit` is the CPU time that a thread may use between two calls.
  explicit TracerSession(Duration hang_limit);
  ~TracerSession();
  TracerSession(const TracerSession&) = delete;
  TracerSession& operator=(const TracerSession&) = delete;

 private:
  const Watchdog watchdog_;
  cpu_set_t allowed_{};
  env::Descriptor claim_;
  sighandler_t pipe_handler_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_TRACER_SESSION_H_
