// Time and timers for the code that runs connections. They are separate from a
// server's EventLoop and Clock, because recordings contain every call to those.

#ifndef JACO_ENV_REACTOR_H_
#define JACO_ENV_REACTOR_H_

#include <memory>

#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"

namespace jaco::env {

// Holds at most one task. Destroying the timer cancels the task.
class Timer {
 public:
  virtual ~Timer() = default;
  // Runs `task` after `delay`, in place of any earlier task.
  virtual void Set(Duration delay, Task task) = 0;
  // Ensures that the task does not run. It is destroyed at once or soon.
  virtual void Cancel() = 0;
};

// Twins: net's AsioReactor, SimReactor. Must be used on the event loop thread.
class Reactor {
 public:
  virtual ~Reactor() = default;
  // The timer may be cancelled and destroyed after the reactor is gone.
  virtual std::unique_ptr<Timer> NewTimer() = 0;
  // These are the same as in EventLoop and Clock.
  virtual void Post(Task task) = 0;
  virtual Instant Now() const = 0;
  virtual absl::Time WallNow() const = 0;
};

}  // namespace jaco::env

#endif  // JACO_ENV_REACTOR_H_
