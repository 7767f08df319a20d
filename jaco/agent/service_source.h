// Fetches services from the servers for the node's DNS resolver.

#ifndef JACO_AGENT_SERVICE_SOURCE_H_
#define JACO_AGENT_SERVICE_SOURCE_H_

#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/server_selector.h"

namespace jaco::agent {

// `servers` must outlive the result.
TaskNetworks::ServiceSource ServiceSourceOf(ServerSelector& servers);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SERVICE_SOURCE_H_
