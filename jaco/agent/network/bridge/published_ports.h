#ifndef JACO_AGENT_NETWORK_BRIDGE_PUBLISHED_PORTS_H_
#define JACO_AGENT_NETWORK_BRIDGE_PUBLISHED_PORTS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Binds each port for TCP and UDP, and returns the sockets. A NAT rule alone
// would silently take the traffic of a program that has the port, or binds it
// later. An error names the port.
absl::StatusOr<std::vector<env::Descriptor>> ReservePorts(
    const std::vector<PortMapping>& ports);

// Makes the kernel apply the current rules to UDP clients that already send to
// a port. Blocks. Does nothing if conntrack is not installed.
void ResetUdpFlows(const PortMapping& port);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_PUBLISHED_PORTS_H_
