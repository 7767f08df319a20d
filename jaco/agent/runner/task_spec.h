// Builds the process and check specifications for a task on one node.

#ifndef JACO_AGENT_RUNNER_TASK_SPEC_H_
#define JACO_AGENT_RUNNER_TASK_SPEC_H_

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/runner/spec/sandbox_spec.h"
#include "jaco/agent/runner/spec/task_context.h"
#include "jaco/agent/runner/spec/task_renderer.h"

namespace jaco::agent {

StopPolicy StopPolicyOf(const jobs::Task& task);

// Returns the process to start for a task, without a lease. The files are the
// rendered templates and tokens, followed by the payload. Errors are permanent.
absl::StatusOr<ProcessSpec> SpecOf(const TaskContext& context,
                                   const TaskResources& resources,
                                   RenderedTask rendered);

// Fails if the destination is outside the task's directories.
absl::StatusOr<ArtifactSpec> ArtifactSpecOf(const TaskContext& context,
                                            const jobs::Artifact& artifact);

VolumeSpec VolumeSpecOf(const jobs::VolumeBinding& volume);

// Returns the names of the environment variables that a check refers to.
std::set<std::string> VariablesIn(const jobs::Check& check);

// These return the probe for a check or a change script that runs in the task.
Probe ProbeOf(const TaskContext& context, const jobs::Service& service,
              const jobs::Check& check,
              jobs::Variables::Values from_templates = {});
Probe ProbeOf(const TaskContext& context, const jobs::ChangeScript& script);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_TASK_SPEC_H_
