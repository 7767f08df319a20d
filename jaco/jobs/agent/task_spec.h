// Builds the process and check specifications for a task on one node.

#ifndef JACO_JOBS_AGENT_TASK_SPEC_H_
#define JACO_JOBS_AGENT_TASK_SPEC_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/agent/agent_options.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/template.h"

namespace jaco::agent {

env::StopPolicy StopPolicyOf(const jobs::Task& task);

// Describes one allocation on this node. It does not own any of its members.
struct AllocContext {
  const jobs::Assignment& assignment;
  const AgentOptions& options;
  absl::string_view host_id;
  absl::string_view directory;  // The allocation's directory.
};

// Returns the process to start for `task`, without a lease. The environment
// includes Nomad's variables, which are also substituted in the command,
// arguments, working directory, env and meta. The files are one per template,
// followed by the payload.
//
// `inputs` must contain every input that the task names. Returns kUnavailable
// with the name of a missing key or, if `starts` is true, of a service variable
// without instances. Other errors come from templates.
absl::StatusOr<env::ProcessSpec> SpecOf(const AllocContext& context,
                                        const jobs::Task& task,
                                        const jobs::Inputs& inputs,
                                        bool starts);

// Returns the probe for a check that runs in `task`.
env::Probe ProbeOf(const AllocContext& context, const jobs::Task& task,
                   const jobs::Service& service, const jobs::Check& check);

}  // namespace jaco::agent

#endif  // JACO_JOBS_AGENT_TASK_SPEC_H_
