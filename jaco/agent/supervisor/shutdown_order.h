#ifndef JACO_AGENT_SUPERVISOR_SHUTDOWN_ORDER_H_
#define JACO_AGENT_SUPERVISOR_SHUTDOWN_ORDER_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/time.h"

namespace jaco::agent {

// Decides when a supervisor stops its task during a shutdown of the host. All
// supervisors then get SIGTERM at once, and no agent is left to order them.
class ShutdownOrder {
 public:
  // Makes the task wait for the one with this control directory, for at most a
  // little more than that task's stop timeout.
  void WaitFor(std::string control, Duration timeout) {
    earlier_.emplace_back(std::move(control), timeout);
  }
  // Begins the shutdown. Further calls have no effect.
  void Begin(Instant now);
  // Returns true once, when the task should stop.
  bool TakeTurn(Instant now);
  // Returns when to call TakeTurn again.
  Instant next_poll() const { return next_poll_; }

 private:
  std::vector<std::pair<std::string, Duration>> earlier_;
  std::optional<Instant> begun_;
  Instant next_poll_ = Instant::Never();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_SHUTDOWN_ORDER_H_
