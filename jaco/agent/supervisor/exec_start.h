// Starts the process of an exec session.

#ifndef JACO_AGENT_SUPERVISOR_EXEC_START_H_
#define JACO_AGENT_SUPERVISOR_EXEC_START_H_

#include <sys/ioctl.h>
#include <sys/types.h>

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/exec/exec_spec.h"

namespace jaco::agent {

struct ExecCommand : jobs::ExecSpec {
  bool terminal = false;
  winsize size = {.ws_row = 24, .ws_col = 80};
};

// A child of the caller, and the caller's ends of its standard streams. With a
// terminal, `in` and `out` are both its master, and `err` is not open.
struct ExecProcess {
  pid_t pid = 0;
  env::Descriptor in, out, err;
};

// Forks a child that calls `run` with pipes as its standard streams. If `run`
// fails, the child prints the error and exits with `failure_code`.
absl::StatusOr<ExecProcess> ForkWithPipes(absl::FunctionRef<absl::Status()> run,
                                          int failure_code);

// Starts the command in the same way as a task that has no sandbox.
absl::StatusOr<ExecProcess> StartExecOnHost(LaunchSpec launch_spec,
                                            const TaskUser& user,
                                            uint64_t brand,
                                            const ExecCommand& command);

// Starts the command in the sandbox whose main process is `task`. The caller
// must be a subreaper.
absl::StatusOr<ExecProcess> StartExecInSandbox(const LaunchSpec& launch_spec,
                                               pid_t task,
                                               const ExecCommand& command);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_EXEC_START_H_
