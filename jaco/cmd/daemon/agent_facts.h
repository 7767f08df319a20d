#ifndef JACO_CMD_DAEMON_AGENT_FACTS_H_
#define JACO_CMD_DAEMON_AGENT_FACTS_H_

#include <string>
#include <vector>

#include "jaco/agent/host/isolation_options.h"
#include "jaco/agent/ingress/ingress_options.h"
#include "jaco/agent/network/network_options.h"
#include "jaco/agent/volumes/storage_options.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/node_facts.h"
#include "jaco/env/host.h"

namespace jaco::cmd {

// Measures this host. The disk that is measured is the one that holds
// `directory`. This call blocks.
Machine MeasureMachine(env::Host& host, const std::string& directory);

agent::NetworkOptions NetworkOf(const Config& config);
agent::IngressOptions IngressOf(const Config& config);
agent::StorageOptions StorageOf(const Config& config);

// Returns the sandbox options for the agent's isolated tasks.
agent::IsolationOptions IsolationOf(const Config& config,
                                    const Machine& machine);
// Returns the paths that isolated tasks must not be able to open. The path of a
// setting that is not set is empty.
std::vector<std::string> PrivateFilesOf(const Config& config);

// Returns the variables of `environment` that tasks inherit, as NAME=VALUE.
// HOME and USER are left out if the agent is root, because its tasks then run
// as other users.
std::vector<std::string> TaskVariables(EnvironmentReader environment,
                                       bool is_root);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_AGENT_FACTS_H_
