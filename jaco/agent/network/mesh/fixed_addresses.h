#ifndef JACO_AGENT_NETWORK_MESH_FIXED_ADDRESSES_H_
#define JACO_AGENT_NETWORK_MESH_FIXED_ADDRESSES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/mesh/mesh_layout.h"

namespace jaco::agent {

// The fixed addresses that one member sees. They are translated inside its
// namespace, so that nodes route and filter only addresses of the pool, and
// separate networks can use the same subnet.
class FixedAddresses {
 public:
  // `hosts` is the member's hosts file, in which a fixed address is an alias.
  // The arguments must outlive this object.
  FixedAddresses(const MeshLayout& layout, const MeshSpec& member,
                 absl::string_view hosts);

  // Returns the hosts file in which names lead to fixed addresses.
  std::string Hosts() const;
  // Updates the namespace, and keeps a copy of its rules at `rules_path`. Fails
  // if the member's own fixed address cannot be used. Blocks.
  absl::Status Apply(const std::string& namespace_path,
                     const std::string& rules_path) const;

 private:
  bool IsUsable(uint32_t fixed) const;
  void ReadHosts();
  std::string GatewayRules() const;
  std::string PeerRules() const;
  std::string OwnRules() const;
  absl::Status AddOwnAddresses() const;
  absl::Status Write(const std::string& rules, const std::string& before) const;

  const MeshLayout& layout_;
  const MeshSpec& member_;
  const absl::string_view hosts_;
  std::set<uint32_t> own_;
  // The members that receive new connections, by fixed address.
  std::map<uint32_t, std::set<absl::string_view>> targets_;
  // The first fixed address of each member.
  std::map<absl::string_view, uint32_t> sources_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_FIXED_ADDRESSES_H_
