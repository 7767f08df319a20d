// Finds out whether another program listens on a port of an allocation.

#ifndef JACO_AGENT_RUNNER_SETUP_PORT_CHECK_H_
#define JACO_AGENT_RUNNER_SETUP_PORT_CHECK_H_

#include <functional>
#include <memory>
#include <string>

#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/spec/task_context.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// A task on the node's network binds its ports itself, and only exits with an
// error if one is taken. The check explains such an exit. It does not prevent
// the start, because a job may reserve the port of a program outside jaco.
class PortCheck {
 public:
  static constexpr Duration kTimeout = Milliseconds(500);

  // Connects to the ports before the process `id` starts. No process of the
  // allocation may run until is_running returns false. `done` is called from
  // the event loop when that changes, unless this object is destroyed first.
  void Start(Processes& processes, const ProcessId& id,
             const TaskContext& context, const std::function<void()>& done);

  bool is_running() const { return state_->pending > 0; }
  // Describes a port that was in use at the last check, if there was one.
  const std::string& conflict() const { return state_->conflict; }

 private:
  struct State {
    int pending = 0;
    std::string conflict;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SETUP_PORT_CHECK_H_
