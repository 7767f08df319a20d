#ifndef JACO_AGENT_NETWORK_BRIDGE_NETWORK_RECORD_H_
#define JACO_AGENT_NETWORK_BRIDGE_NETWORK_RECORD_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_networks.h"

namespace jaco::agent {

// What the next agent needs to know to take over a network.
struct NetworkRecord {
  NetworkId id;
  NetworkSpec spec = {};
  uint64_t inode = 0;     // Of the namespace.
  uint32_t address = 0;   // On the bridge or in the mesh.
  std::string link = {};  // The node's end of the veth pair.
};
using NetworkRecords = std::map<NetworkId, NetworkRecord>;

NetworkRecords RecordsWithMode(const NetworkRecords& records,
                               NetworkSpec::Mode mode);

inline bool IsOnLoopback(const PortMapping& port) {
  return port.address.starts_with("127.");
}

std::string EncodeNetworkRecord(const NetworkRecord& record);
// Returns nullopt if `text` is malformed. Ignores fields after the known ones,
// so that a later version can add some.
std::optional<NetworkRecord> DecodeNetworkRecord(absl::string_view text);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_NETWORK_RECORD_H_
