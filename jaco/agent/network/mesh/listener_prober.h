// Notices published UDP ports and ranges on which nothing listens. It reads the
// members' tables of sockets, because a datagram would reach the service.

#ifndef JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_
#define JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_

#include <cstdint>
#include <istream>
#include <optional>
#include <set>
#include <string>

#include "jaco/agent/env/network_fault.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/outages.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// The ports on which other hosts can reach a network namespace.
struct OpenPorts {
  std::set<uint16_t> tcp = {}, udp = {};
};

// Adds the open ports of a table in the format of /proc/net/tcp or udp.
void AddOpenPorts(std::istream& table, bool is_udp, OpenPorts& ports);
// Blocks. Returns nullopt if the tables cannot be read.
std::optional<OpenPorts> ReadOpenPorts(const std::string& namespace_path);

class ListenerProber {
 public:
  // Adds a fault if a healthy member has lacked a listener for a while. Returns
  // true if it lacks one now, and must then be called again within seconds.
  bool Examine(const MeshMember& member, const OpenPorts& open, Instant now,
               NetworkFaults& faults);
  // Forgets the members that have not been examined for a long time.
  void ForgetUnused(Instant now);

 private:
  Outages outages_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_
