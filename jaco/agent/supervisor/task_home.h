// Prepares a task's directory before the task starts.

#ifndef JACO_AGENT_SUPERVISOR_TASK_HOME_H_
#define JACO_AGENT_SUPERVISOR_TASK_HOME_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

struct TaskHome {
  TaskUser user;
  env::Descriptor secrets;  // Open if secrets/ is a tmpfs.
  env::Descriptor api;      // Connections wait here while no agent runs.
  std::string warning;      // A line for the agent's log, or empty.
};

// Creates the task's directories and files, and closes kPreviousSecretsFd. The
// user of an isolated task is unknown until its image is unpacked, so its files
// are written later. The process must be single-threaded; see MountSecrets.
absl::StatusOr<TaskHome> MakeTaskHome(const LaunchSpec& launch_spec);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_TASK_HOME_H_
