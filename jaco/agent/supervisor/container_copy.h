// Copies files into or out of a running container with the node's tar, so the
// image needs no programs.

#ifndef JACO_AGENT_SUPERVISOR_CONTAINER_COPY_H_
#define JACO_AGENT_SUPERVISOR_CONTAINER_COPY_H_

#include <sys/types.h>

#include "absl/status/statusor.h"
#include "jaco/agent/supervisor/exec_start.h"

namespace jaco::agent {

// Starts the copy for the container whose main process is `task`. The process
// exits with 0, with files::kTarFileChanged, or with a higher code after
// printing an error.
absl::StatusOr<ExecProcess> StartContainerCopy(const LaunchSpec& launch_spec,
                                               pid_t task,
                                               const jobs::ExecSpec& spec);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_CONTAINER_COPY_H_
