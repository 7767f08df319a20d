// The process that a task stands for on one host.

#ifndef JACO_AGENT_TASK_SPEC_H_
#define JACO_AGENT_TASK_SPEC_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/agent_options.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/agent.pb.h"

namespace jaco::agent {

env::StopPolicy StopPolicyOf(const jobs::Task& task);

// The environment has Nomad's variables. In the command, its arguments, the
// working directory, env and meta, ${NAME}, ${env["NAME"]}, ${node.*},
// ${attr.*} and ${meta.*} are replaced; a name without a value stays as it is,
// for a shell. `directory` is the allocation's. The lease is left out.
env::ProcessSpec SpecOf(const jobs::Assignment& assignment,
                        const jobs::Task& task, const AgentOptions& options,
                        absl::string_view host_id, absl::string_view directory);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_SPEC_H_
