// The supervisor's side of exec sessions.

#ifndef JACO_AGENT_SUPERVISOR_EXEC_HELPER_H_
#define JACO_AGENT_SUPERVISOR_EXEC_HELPER_H_

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/agent/supervisor/exec_start.h"

namespace jaco::agent {

// The callbacks are as in ScriptRunner.
struct ExecRunner {
  absl::FunctionRef<absl::StatusOr<ExecProcess>(const ExecCommand&)> start;
  absl::FunctionRef<void()> sweep;
};

// Forks a helper that serves one session on `channel`; see exec_frames.h. When
// the command exits or the channel closes, the helper kills everything that the
// command has started, unless the command is detached.
void ForkExec(int channel, const ExecRunner& runner);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_EXEC_HELPER_H_
