#ifndef JACO_AGENT_NETWORK_BRIDGE_NETWORK_TABLE_H_
#define JACO_AGENT_NETWORK_BRIDGE_NETWORK_TABLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/network/bridge/bridge.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/mesh/node_mesh.h"
#include "jaco/agent/network/network_options.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// The blocking part of TaskNetworks, for use by one thread at a time.
//
// Each network has a record on disk, and the rules and the used addresses
// follow from the records. A record is written after its namespace is complete,
// so `Sweep` can repair a crash at any point. The bridge exists only while a
// network needs it.
class NetworkTable {
 public:
  explicit NetworkTable(NetworkOptions options);

  // These are as in TaskNetworks, except that the result has no DNS settings.
  absl::StatusOr<TaskNetwork> Acquire(const NetworkId& id,
                                      const NetworkSpec& spec);
  absl::Status Release(const NetworkId& id);
  absl::Status Sweep(const std::set<std::string>& kept);
  void SetMesh(MeshView view);

  // Writes the bridge's rules again if they were deleted or the last write
  // failed.
  absl::Status Repair();
  // Does the same for the mesh; see NodeMesh::Repair. `service_hosts` is a
  // hosts file that tasks get their answers from if the agent stops.
  bool RepairMesh(bool is_thorough, std::string service_hosts);

  const NodeMesh& mesh() const { return mesh_; }
  const NetworkRecords& records() const { return records_; }
  // Returns an empty string while there is no bridge.
  std::string Gateway() const;
  // Returns the ports that were published or withdrawn since the last call.
  std::vector<PortMapping> TakeChangedPorts() {
    return std::exchange(changed_ports_, {});
  }

 private:
  std::string NamespacePath(const NetworkId& id) const;
  std::string RecordPath(const NetworkId& id) const;
  bool Reattach(const NetworkRecord& record) const;
  absl::Status Create(const NetworkId& id, const NetworkSpec& spec);
  absl::Status CreateNamespace(NetworkRecord& record);
  absl::StatusOr<uint32_t> NextAddress();
  absl::Status Publish(NetworkRecord& record,
                       const std::vector<PortMapping>& ports);
  void NoteChanged(const std::vector<PortMapping>& ports);
  // Removes a network, except for its rules.
  void Erase(const NetworkId& id);
  void RemoveStrayFiles() const;
  // Brings the bridge and the mesh up to date, or removes them if they are
  // unused. Returns only the bridge's errors.
  absl::Status Commit();
  absl::Status CommitBridge();

  const NetworkOptions options_;
  Bridge bridge_;
  const std::string directory_;
  NodeMesh mesh_;
  NetworkRecords records_;
  std::map<NetworkId, std::vector<env::Descriptor>> reserved_ports_;
  std::vector<PortMapping> changed_ports_;
  bool rules_are_stale_ = false;
  uint64_t addresses_tried_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_NETWORK_TABLE_H_
