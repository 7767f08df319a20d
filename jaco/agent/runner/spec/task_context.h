// Computes the variables and paths of a task on one node.

#ifndef JACO_AGENT_RUNNER_SPEC_TASK_CONTEXT_H_
#define JACO_AGENT_RUNNER_SPEC_TASK_CONTEXT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/runner/agent_options.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/variables.h"

namespace jaco::agent {

// Describes one task on this node. The referenced values must outlive it.
struct TaskContext {
  const jobs::Group& group() const { return assignment.job().groups(0); }
  bool IsIsolated() const;
  // Returns the cores that are reserved for the task.
  std::vector<uint32_t> Cores() const;
  // Returns Nomad's variables, without the task's `env` block.
  jobs::Variables BaseVariables() const;
  jobs::Variables VariablesWithEnv() const;
  // Returns `path`, whose variables must have been replaced, in its shortest
  // form relative to the task's directory. Fails if the path is neither in that
  // directory nor in "../alloc".
  absl::StatusOr<std::string> RelativePath(absl::string_view path) const;

  const jobs::Assignment& assignment;
  const jobs::Task& task;
  const AgentOptions& options;
  absl::string_view host_id;
  std::string directory;     // The allocation's directory.
  std::string address = {};  // The address of the task's network namespace.
};

// These replace the variables in each text, and in the value of each pair.
std::vector<std::string> ReplaceEach(
    const google::protobuf::RepeatedPtrField<std::string>& texts,
    jobs::Variables& variables);
std::vector<std::pair<std::string, std::string>> ReplaceEach(
    const jobs::Pairs& pairs, jobs::Variables& variables);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SPEC_TASK_CONTEXT_H_
