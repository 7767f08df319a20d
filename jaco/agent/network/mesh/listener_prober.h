// Notices published UDP ports and ranges on which nothing listens. It lists the
// members' sockets, because a datagram would reach the service.

#ifndef JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_
#define JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/network_fault.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/outages.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// The ports on which something listens in a network namespace.
struct OpenPorts {
  std::set<uint16_t> tcp = {}, udp = {};    // Other hosts can reach these.
  std::set<uint16_t> unreachable_udp = {};  // On loopback, or only for IPv6.
};

// Parses the output of `ss -Hlntu`.
OpenPorts ParseOpenPorts(absl::string_view listing);
// Blocks. Returns nullopt if the sockets cannot be listed.
std::optional<OpenPorts> ReadOpenPorts(const std::string& namespace_path);

class ListenerProber {
 public:
  // `path` is a file in which to remember the ports that were open.
  explicit ListenerProber(std::string path) : outages_(std::move(path)) {}

  // Must precede each round of calls of `Examine`.
  void BeginRound(Instant now);
  // Adds a fault if a healthy member has lacked a listener for a while.
  // `mapped` has the ports that it publishes only on its node. Returns true if
  // it lacks a listener that it needs, so that `open` should be fresh next
  // time. Must be called every few seconds for each member.
  bool Examine(const MeshMember& member, const std::vector<PortMapping>& mapped,
               const OpenPorts& open, Instant now, NetworkFaults& faults);

 private:
  // Returns true if the port was open from the start, or once for minutes.
  bool WasSteady(const std::string& key, bool is_open, Instant now);

  Outages outages_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_LISTENER_PROBER_H_
