// The node's end of a session that forwards ports.

#ifndef JACO_AGENT_SUPERVISOR_PORT_FORWARD_H_
#define JACO_AGENT_SUPERVISOR_PORT_FORWARD_H_

#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/supervisor/exec_start.h"

namespace jaco::agent {

// Starts a process that connects to the addresses of the task's network
// namespace. For a task on the node's network, fails unless the allocation owns
// all `ports`.
absl::StatusOr<ExecProcess> StartPortForward(
    const LaunchSpec& launch_spec,
    const std::vector<jobs::ForwardedPort>& ports);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_PORT_FORWARD_H_
