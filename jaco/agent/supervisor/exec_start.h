// Starts the command of an exec session with its task's user and environment.

#ifndef JACO_AGENT_SUPERVISOR_EXEC_START_H_
#define JACO_AGENT_SUPERVISOR_EXEC_START_H_

#include <sys/ioctl.h>
#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

struct ExecCommand {
  std::vector<std::string> words;
  bool terminal = false;
  winsize size = {.ws_row = 24, .ws_col = 80};
};

// A child of the caller, and the caller's ends of its standard streams. With a
// terminal, `in` and `out` are both its master, and `err` is not open.
struct ExecProcess {
  pid_t pid = 0;
  env::Descriptor in, out, err;
};

// Starts the command in the same way as a task that has no sandbox.
absl::StatusOr<ExecProcess> StartExecOnHost(LaunchSpec launch_spec,
                                            const TaskUser& user,
                                            uint64_t brand,
                                            const ExecCommand& command);

// Starts the command in the task's container. The caller must be a subreaper.
absl::StatusOr<ExecProcess> StartExecInSandbox(const LaunchSpec& launch_spec,
                                               const ExecCommand& command);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_EXEC_START_H_
