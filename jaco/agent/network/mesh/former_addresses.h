#ifndef JACO_AGENT_NETWORK_MESH_FORMER_ADDRESSES_H_
#define JACO_AGENT_NETWORK_MESH_FORMER_ADDRESSES_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/bridge/subnet.h"

namespace jaco::agent {

inline constexpr size_t kFormerAddressesPerGroupMax = 256;

// Sends connections for a replaced allocation's address to a current allocation
// of its group, because programs such as nginx resolve a name only once. All
// methods block.
class FormerAddresses {
 public:
  // The file at `path` keeps the addresses, also for the next agent.
  explicit FormerAddresses(std::string path) : path_(std::move(path)) {}

  // Records the addresses of `members`, and returns the nftables rules that
  // translate former ones for `clients`, which are the node's own members.
  std::string Update(const std::vector<MeshMember>& members,
                     const NetworkRecords& clients);
  // Makes the UDP flows from `subnet` follow those rules, once they are loaded.
  void ResetFlows(const Subnet& subnet);

 private:
  const std::string path_;
  // An address moves to the second set when it is first translated.
  std::set<uint32_t> may_have_flows_, outdated_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_FORMER_ADDRESSES_H_
