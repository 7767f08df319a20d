// The process that a task stands for on one host.

#ifndef JACO_AGENT_TASK_SPEC_H_
#define JACO_AGENT_TASK_SPEC_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/agent_options.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/template.h"

namespace jaco::agent {

env::StopPolicy StopPolicyOf(const jobs::Task& task);

// One allocation on this host. All of it is borrowed.
struct Site {
  const jobs::Assignment& assignment;
  const AgentOptions& options;
  absl::string_view host_id;
  absl::string_view directory;  // the allocation's
};

// The environment has Nomad's variables, which are replaced in the command, its
// arguments, the working directory, env and meta. The files are one for each
// template, and then the payload. The lease is left out.
//
// `inputs` have all that the task names. kUnavailable says which key is
// missing, or which service of a variable if it `starts`; other errors are
// those of templates.
absl::StatusOr<env::ProcessSpec> SpecOf(const Site& site,
                                        const jobs::Task& task,
                                        const jobs::Inputs& inputs,
                                        bool starts);

// `task` is that in which the check runs.
env::Probe ProbeOf(const Site& site, const jobs::Task& task,
                   const jobs::Service& service, const jobs::Check& check);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_SPEC_H_
