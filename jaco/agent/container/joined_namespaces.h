// Lets a container use the PID or IPC namespace of another task.

#ifndef JACO_AGENT_CONTAINER_JOINED_NAMESPACES_H_
#define JACO_AGENT_CONTAINER_JOINED_NAMESPACES_H_

#include "absl/status/status.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

class JoinedNamespaces {
 public:
  // Opens the namespaces of `pid_task` and `ipc_task`, and adds their paths and
  // the other task's /dev/shm to `launch_spec`. The paths are valid while this
  // object exists. Returns kUnavailable if such a task is not running. Blocks,
  // and may move the process, which must be single-threaded, to a new mount
  // namespace.
  absl::Status Open(LaunchSpec& launch_spec);

 private:
  env::Descriptor pid_, ipc_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_JOINED_NAMESPACES_H_
