// The supervisor's side of a probe that is a script.

#ifndef JACO_ENV_POSIX_TASK_SCRIPT_H_
#define JACO_ENV_POSIX_TASK_SCRIPT_H_

#include <sys/types.h>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// The way to run a script as its task runs.
struct ScriptWay {
  // Starts the command of `script` as a child of the caller, with both of its
  // streams on `out`. The result is its pid.
  absl::FunctionRef<absl::StatusOr<pid_t>(const ProcessSpec& script, int out)>
      start;
  // Kills what it has left that does not descend from the caller.
  absl::FunctionRef<void()> sweep;
};

// Forks a process that takes the order from `channel` (see kScriptWord), runs
// the script, ends all that it has started, and answers. That process ends
// early when the other side of `channel` is closed.
void ForkScript(int channel, const ScriptWay& way);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_SCRIPT_H_
