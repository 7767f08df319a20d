// Runs the post_start and pre_stop commands of a container.

#ifndef JACO_AGENT_CONTAINER_TASK_HOOKS_H_
#define JACO_AGENT_CONTAINER_TASK_HOOKS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

// Returns runc's process.json for a command in the container whose main process
// is `task`. Fails with kNotFound if the container lacks the hook's user.
absl::StatusOr<std::string> DescribeHook(const LaunchSpec& launch_spec,
                                         pid_t task, const TaskHook& hook);

// Forks a process that runs `hooks` one after another in the container whose
// main process is `task`. It exits with 1 after the first failure, and else
// with 0. All output goes to `launch.err`. Returns the pid, or -1.
pid_t ForkHooks(const LaunchSpec& launch_spec, const TaskLaunch& launch,
                pid_t task, const TaskHooks& hooks);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_TASK_HOOKS_H_
