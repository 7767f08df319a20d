// Each member has a veth pair and a route of its own. Members share no Ethernet
// segment, so all their packets pass the node's IP rules. All functions block.

#ifndef JACO_AGENT_NETWORK_MESH_MESH_ROUTES_H_
#define JACO_AGENT_NETWORK_MESH_MESH_ROUTES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/mesh/mesh_layout.h"

namespace jaco::agent {

// The bytes that WireGuard adds to a packet over IPv6, the worse case.
inline constexpr int kTunnelOverheadBytes = 80;

bool HasRoute(const std::vector<NodeRoute>& routes, const std::string& link,
              const Subnet& destination);

// Returns the numeric addresses of all interfaces other than the mesh's.
std::set<std::string> UnderlayAddresses();

// Fails if the mesh would take addresses that the node uses for something else.
absl::Status CheckPoolIsFree(const MeshLayout& layout,
                             const std::vector<MeshPeer>& peers);

// Creates the interface that has the node's address, in place of an old one.
absl::Status CreateGatewayLink(const MeshLayout& layout);

// Makes the node forward packets, but to the pool only with kAdmittedMark.
absl::Status GuardPool(const Subnet& pool);
// Removes the guard, unless another agent on this machine uses the pool.
void UnguardPool(const Subnet& pool);

// Sets the kernel parameters of a link that carries members' packets.
absl::Status PrepareMeshLink(const std::string& link);

// Adds the gateway's address with the subnet's prefix to members' links. With
// arp_ignore, the node does not answer ARP requests for a peer address alone.
absl::Status AddGatewayPrefix(const MeshLayout& layout,
                              const std::vector<std::string>& links);

// Gives a namespace the interface eth0, in place of an old one. The pool has a
// route of its own, because a VPN replaces the default one. The node's route to
// `address` exists only after a success.
absl::Status ConnectMember(const MeshLayout& layout,
                           const std::string& namespace_path, uint32_t address);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_ROUTES_H_
