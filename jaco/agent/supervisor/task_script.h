// The supervisor's side of script health checks.

#ifndef JACO_AGENT_SUPERVISOR_TASK_SCRIPT_H_
#define JACO_AGENT_SUPERVISOR_TASK_SCRIPT_H_

#include <sys/types.h>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// Callbacks that run a script in the same environment as its task.
struct ScriptRunner {
  // Starts the command of `script` as a child of the caller, with stdout and
  // stderr redirected to `out`. Returns its pid, or 0 if the script stands for
  // a HEALTHCHECK that the image lacks.
  absl::FunctionRef<absl::StatusOr<pid_t>(const ProcessSpec& script, int out)>
      start;
  // Kills leftover script processes that are not descendants of the caller.
  absl::FunctionRef<void()> sweep;
};

// Forks a process that reads a request from `channel` (see kScriptWord), runs
// the script, kills everything that the script started, and replies. The
// process exits early if the other end of `channel` is closed.
void ForkScript(int channel, const ScriptRunner& way);

// ---- Steps that exec sessions share.

// Forks a subreaper that dies with the supervisor and keeps only `channel`
// open. Returns true in the child.
bool ForkHelper(int channel);
// Kills a child and its process group, and returns the child's exit code.
int EndScript(pid_t pid);
// Kills and reaps all descendants.
void EndOrphans();

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_TASK_SCRIPT_H_
