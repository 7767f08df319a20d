// Builds the sandbox of an exec, docker or podman task.

#ifndef JACO_JOBS_AGENT_SPEC_SANDBOX_SPEC_H_
#define JACO_JOBS_AGENT_SPEC_SANDBOX_SPEC_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/env/processes.h"
#include "jaco/env/task_networks.h"
#include "jaco/jobs/agent/spec/task_context.h"

namespace jaco::agent {

// A volume of an allocation that is ready to be mounted.
struct PreparedVolume {
  jobs::VolumeBinding binding;
  std::string path;
};

// What the node has set up for a task.
struct TaskResources {
  env::TaskNetwork network = {};
  std::vector<PreparedVolume> volumes = {};
};

// Variables are not replaced in settings that grant privileges, because the
// servers authorize a job before that. Errors do not contain the values of
// variables, which may be secrets.
absl::StatusOr<env::Isolation> SandboxOf(const TaskContext& context,
                                         const TaskResources& resources,
                                         jobs::Variables& variables);

}  // namespace jaco::agent

#endif  // JACO_JOBS_AGENT_SPEC_SANDBOX_SPEC_H_
