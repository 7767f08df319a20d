// Decides which networks the tasks of an allocation use.

#ifndef JACO_AGENT_RUNNER_SPEC_NETWORK_SPEC_H_
#define JACO_AGENT_RUNNER_SPEC_NETWORK_SPEC_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/runner/spec/task_context.h"

namespace jaco::agent {

// Returns true if the group or any of its tasks needs env::TaskNetworks.
bool UsesNetworks(const jobs::Group& group);
// Returns the network that the group's tasks share, if there is one.
std::optional<NetworkSpec> GroupNetworkOf(const TaskContext& context);
// Returns the network that a task uses instead of the group's, if any.
std::optional<NetworkSpec> OwnNetworkOf(const TaskContext& context);

// Returns the name of a mesh network for env::TaskNetworks.
std::string MeshNetworkKey(absl::string_view job_namespace,
                           absl::string_view name);

// Sets the host name, hosts file and resolver of a sandbox in `network`. Fails
// if a setting is not a single word once its variables are replaced.
absl::Status SetNameResolution(const TaskContext& context,
                               const TaskNetwork& network,
                               jobs::Variables& variables, Isolation& sandbox);

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SPEC_NETWORK_SPEC_H_
