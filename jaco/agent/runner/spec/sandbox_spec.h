// Builds the sandbox of an exec, docker or podman task.

#ifndef JACO_AGENT_RUNNER_SPEC_SANDBOX_SPEC_H_
#define JACO_AGENT_RUNNER_SPEC_SANDBOX_SPEC_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/runner/spec/task_context.h"

namespace jaco::agent {

// A volume of an allocation that is ready to be mounted.
struct PreparedVolume {
  jobs::VolumeBinding binding;
  std::string path;
};

// What the node has set up for a task.
struct TaskResources {
  TaskNetwork network = {};
  std::vector<PreparedVolume> volumes = {};
};

// Variables are not replaced in settings that grant privileges, because the
// servers authorize a job before that. Errors do not contain the values of
// variables, which may be secrets.
absl::StatusOr<Isolation> SandboxOf(const TaskContext& context,
                                    const TaskResources& resources,
                                    jobs::Variables& variables);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SPEC_SANDBOX_SPEC_H_
