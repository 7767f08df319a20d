#ifndef JACO_AGENT_CONTAINER_TASK_DEVICES_H_
#define JACO_AGENT_CONTAINER_TASK_DEVICES_H_

#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/container/runc_config.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// Gives a Docker container its devices. A device with a CDI name also brings
// the variables, groups, hooks and mounts of its spec. The container's account
// and environment must be set. Returns kNotFound for a missing device.
absl::Status AddTaskDevices(Container& container,
                            std::vector<TaskMount>& mounts);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_TASK_DEVICES_H_
