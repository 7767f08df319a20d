#ifndef JACO_AGENT_NETWORK_MESH_MESH_HOSTS_H_
#define JACO_AGENT_NETWORK_MESH_MESH_HOSTS_H_

#include <set>
#include <string>
#include <vector>

#include "jaco/agent/env/task_networks.h"

namespace jaco::agent {

// Returns the hosts file with the names that `client` can resolve.
//
// An alias of the client's own job hides the same alias of other jobs. It leads
// to the healthy members, or to all if none is healthy. tasks.ALIAS always
// leads to all. As in Docker, each name also exists as NAME.NETWORK. Malformed
// names and addresses are skipped.
std::string MeshHostsOf(const MeshSpec& client,
                        const std::vector<MeshMember>& members);

// Returns the networks whose clients may need another hosts file.
std::set<std::string> ChangedNetworks(const std::vector<MeshMember>& before,
                                      const std::vector<MeshMember>& after);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_HOSTS_H_
