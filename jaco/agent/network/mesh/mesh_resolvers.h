#ifndef JACO_AGENT_NETWORK_MESH_MESH_RESOLVERS_H_
#define JACO_AGENT_NETWORK_MESH_MESH_RESOLVERS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/mesh/mesh_layout.h"
#include "jaco/agent/network/network_options.h"

namespace jaco::agent {

// Docker's address, which configuration files of nginx and others contain.
inline constexpr char kMemberResolverAddress[] = "127.0.0.11";

// The dnsmasq processes of a node. One in each member's namespace answers for
// the mesh and passes other queries to the agent. A standby on the node takes
// those while the agent is stopped. All methods block.
class MeshResolvers {
 public:
  // `options` must outlive this object. All users must be able to enter
  // `directory`, because dnsmasq reloads its files without privileges.
  MeshResolvers(const NetworkOptions& options, std::string directory);

  // These start, adopt or update a resolver, which answers from `hosts`.
  // A member also gets the fixed addresses that `hosts` lists.
  absl::Status SyncMember(const MeshLayout& layout, const NetworkRecord& member,
                          const std::string& namespace_path,
                          const std::string& hosts) const;
  absl::Status SyncStandby(const MeshLayout& layout,
                           const std::string& hosts) const;

  bool IsRunning(const NetworkRecord& member) const;
  // Stops the resolvers that `members` do not need, and deletes their files.
  void KeepOnly(const NetworkRecords& members) const;

 private:
  std::string StemOf(const NetworkRecord& member) const;
  std::string StandbyStem() const;

  const NetworkOptions& options_;
  const std::string directory_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_RESOLVERS_H_
