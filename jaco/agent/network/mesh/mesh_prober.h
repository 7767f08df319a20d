// Tries the paths that the node's traffic takes: the tunnel to each peer, the
// path for outside clients, the members' routes and listeners, DNS from a
// member, and connections between members.

#ifndef JACO_AGENT_NETWORK_MESH_MESH_PROBER_H_
#define JACO_AGENT_NETWORK_MESH_MESH_PROBER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/mesh/listener_prober.h"
#include "jaco/agent/network/mesh/mesh_layout.h"
#include "jaco/agent/network/outages.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// A round reads the results of the previous one, so it does not wait.
class MeshProber {
 public:
  using NamespacePaths = std::function<std::string(const NetworkId&)>;

  struct Round {
    const MeshLayout& layout;
    const MeshView& view;
    const NetworkRecords& members;
    const std::vector<Subnet>& client_peers;  // Empty without a ClientLink.
    Instant now;
  };

  // Keeps a file in `directory` for the next agent.
  MeshProber(NamespacePaths paths, const std::string& dns_domain,
             const std::string& directory);

  // Must be called about every two seconds.
  MeshHealth Run(const Round& round);
  // Returns the keys of the peers that have not responded for a few rounds.
  const std::vector<std::string>& silent_peers() const { return silent_peers_; }

 private:
  using Start = absl::FunctionRef<env::Descriptor()>;

  Outages::State Probe(const std::string& key, Instant now, Start start,
                       bool (*has_worked)(const env::Descriptor&));
  env::Descriptor SocketOf(const NetworkRecord& member, int type) const;
  bool HasTurn(const NetworkRecord& member) const;
  // Returns the subnets of the peers that respond, and the node's own.
  std::vector<Subnet> ProbePeers(const Round& round, MeshHealth& health);
  void ProbeClientPath(const Round& round, const Subnet& peer,
                       NetworkFaults& faults);
  void ProbeRoutes(const Round& round, NetworkFaults& faults);
  void ProbeListeners(const Round& round, NetworkFaults& faults);
  void ProbeDns(const Round& round, NetworkFaults& faults);
  void ProbeMembers(const Round& round, const std::vector<Subnet>& reachable,
                    NetworkFaults& faults);

  const NamespacePaths paths_;
  const std::string query_;
  Outages outages_;
  ListenerProber listeners_;
  // By allocation. A member that lacks a listener has no entry.
  std::map<std::string, std::optional<OpenPorts>> open_ports_;
  std::map<std::string, env::Descriptor> pending_, previous_;
  std::vector<std::string> silent_peers_;
  std::set<uint32_t> unrouted_;  // The members without a route to the others.
  size_t rounds_ = 0;            // Members take turns as the ends of probes.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_MESH_PROBER_H_
