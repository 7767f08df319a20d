#ifndef JACO_AGENT_NETWORK_POSIX_TASK_NETWORKS_H_
#define JACO_AGENT_NETWORK_POSIX_TASK_NETWORKS_H_

#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/network_options.h"
#include "jaco/base/logger.h"

namespace jaco::env {
class PosixEventLoop;
}  // namespace jaco::env

namespace jaco::agent {

// Returns the reason why this node cannot create bridge networks, such as a
// missing program, or OK. Changes nothing on the node.
absl::Status CheckBridgeSupport(const NetworkOptions& options);

// Returns the node's public WireGuard key in base64, or the reason why the node
// cannot isolate mesh networks. Creates the key if necessary, and sends packets
// through the rules in temporary namespaces. Blocks.
absl::StatusOr<std::string> CheckMeshSupport(const NetworkOptions& options);

// Returns the node's address on its bridge, or the address that it would get
// if the bridge were created now. Returns an empty string if no subnet is free.
std::string BridgeAddress(const NetworkOptions& options);

// Returns a `TaskNetworks` that uses CNI plugins and nftables. It leaves the
// node's network alone until a task needs the bridge. Mode kHost works even if
// CheckBridgeSupport fails, with the node's own DNS servers. Both pointers must
// outlive the result.
std::unique_ptr<TaskNetworks> OpenPosixTaskNetworks(NetworkOptions options,
                                                    env::PosixEventLoop* loop,
                                                    Logger* logger);

// Removes an agent's networks, interfaces, rules and resolvers, except for what
// the allocations in `kept` use. Blocks. Other tasks must have exited, and no
// `TaskNetworks` may be open for the same root.
void RemoveTaskNetworks(const NetworkOptions& options,
                        const std::set<std::string>& kept = {});

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_POSIX_TASK_NETWORKS_H_
