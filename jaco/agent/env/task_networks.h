#ifndef JACO_AGENT_ENV_TASK_NETWORKS_H_
#define JACO_AGENT_ENV_TASK_NETWORKS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/network_fault.h"

namespace jaco::agent {

struct NetworkId {
  std::string allocation;
  std::string task = {};  // Empty for the network that a group shares.

  friend auto operator<=>(const NetworkId&, const NetworkId&) = default;
};

// Forwards TCP and UDP from a port of the node to a port in a namespace.
struct PortMapping {
  std::string label;    // For error messages.
  std::string address;  // A numeric address of the node.
  uint16_t port = 0;
  uint16_t to = 0;  // Must not be 0.

  bool operator==(const PortMapping&) const = default;
};

// An allocation's membership in one of the private networks that span nodes.
struct MeshMembership {
  std::string network;  // Any text that is unique in the cluster.
  // DNS names in lower case, and fixed IPv4 addresses.
  std::vector<std::string> aliases = {};

  bool operator==(const MeshMembership&) const = default;
};

// Consecutive ports to which routes or published ports lead.
struct TargetPorts {
  uint16_t first = 0;
  uint16_t count = 1;
  bool udp = false;

  bool operator==(const TargetPorts&) const = default;
};

// An allocation in the mesh, from its placement until its tasks have exited.
struct MeshMember {
  // A name resolves to its healthy members, or to all if none is healthy.
  enum class State { kUnhealthy, kHealthy };

  // Empty for a group without allocations, which only keeps its job's members
  // from resolving the same aliases of other jobs.
  std::string address = {};
  std::string job = {};  // Any text that is unique in the cluster.
  std::vector<MeshMembership> networks = {};
  std::string hostname = {};  // An alias in all its networks. May be empty.
  State state = State::kUnhealthy;
  // A local network of another allocation with this address is cut off.
  std::string allocation = {};
  // Empty unless the member is on this node, and has a UDP port or a range.
  std::vector<TargetPorts> targets = {};

  bool operator==(const MeshMember&) const = default;
};

struct MeshPeer {
  std::string public_key;  // WireGuard's, in base64.
  std::string endpoint;    // A numeric address and a UDP port.
  std::string subnet;
  bool responds_to_probes = false;
  std::string other_endpoint = {};  // To try if `endpoint` does not work.
  bool is_confined = false;  // If true, only its members reach this node's.

  bool operator==(const MeshPeer&) const = default;
};

// What one node needs to know about the mesh. Subnets are in CIDR notation, and
// the first host address of each belongs to its node.
struct MeshView {
  std::string pool = {};    // Contains the subnets of all nodes.
  std::string subnet = {};  // Empty if this node has no use for the mesh.
  std::vector<MeshPeer> peers = {};  // Without this node.
  // Everything that shares a network with an allocation of this node.
  std::vector<MeshMember> members = {};
  bool keeps_client_addresses = false;  // On published ports.

  bool operator==(const MeshView&) const = default;
};

// What the node's probes of the mesh have found.
struct MeshHealth {
  NetworkFaults faults = {};
  jobs::MeshFacts::Reach reach = jobs::MeshFacts::REACH_UNKNOWN;
};

struct MeshSpec {
  std::string address = {};                // In the node's subnet.
  std::string job = {};                    // As in MeshMember.
  std::vector<std::string> networks = {};  // As in MeshMembership.
  bool internal = false;  // If true, the tasks can connect only to members.
  // The numeric addresses that resolve outside names, if not the node's.
  std::vector<std::string> dns_servers = {};
  // The gateways of the networks with fixed addresses, as ADDRESS/BITS.
  std::vector<std::string> gateways = {};

  bool operator==(const MeshSpec&) const = default;
};

struct NetworkSpec {
  enum class Mode {
    kBridge,  // A namespace with an address on the node's bridge.
    kNone,    // A namespace with only a loopback interface.
    kHost,    // No namespace. The task only gets the node's service resolver.
    kMesh,    // A namespace with an address that other nodes can reach.
  };
  Mode mode = Mode::kBridge;
  std::vector<PortMapping> ports = {};    // Used with kBridge and kMesh.
  std::string job_namespace = "default";  // Its services are resolved first.
  // Namespaces on the bridge with the same name and job namespace resolve each
  // other's aliases, which are in lower case.
  std::string name = {};
  std::vector<std::string> aliases = {};
  MeshSpec mesh = {};  // Only used with kMesh.
};

// The contents of a resolv.conf file.
struct DnsSettings {
  std::vector<std::string> servers = {}, searches = {}, options = {};
};

struct TaskNetwork {
  std::string namespace_path = {};  // A file for setns. Empty with kHost.
  std::string address = {};         // Empty with kNone and kHost.
  std::string gateway = {};         // The node's address for the tasks, if any.
  // The defaults for the tasks. Each list that a job sets replaces one of them.
  DnsSettings dns = {};
};

// One instance of a service, as the node's resolver needs it.
struct ServiceAddress {
  std::string address;
  uint16_t port = 0;
  std::vector<std::string> tags = {};
  std::string datacenter = {};
  std::string job_namespace = {};
  bool healthy = true;
};

// The network namespaces of one node's tasks, their published ports, and the
// DNS resolver that they use. Namespaces and ports outlive this object and this
// program, but not a reboot.
//
// Must be used on the loop thread. Calls take effect in order. Callbacks run on
// the loop, never before the call that received them returns, and never after
// this object is destroyed.
class TaskNetworks {
 public:
  using Services = std::map<std::string, std::vector<ServiceAddress>>;
  // Fetches the instances of up to 64 services by their lower-case names, and
  // calls `done` once, later. A name that the result lacks counts as failed.
  // Only one call is in progress at a time.
  using ServiceSource = absl::AnyInvocable<void(
      std::vector<std::string> names,
      absl::AnyInvocable<void(absl::StatusOr<Services>)> done)>;

  virtual ~TaskNetworks() = default;

  // Returns the network `id`, and creates it unless it already exists. After a
  // failure, such as a port that is in use, nothing of it remains.
  virtual void Acquire(
      const NetworkId& id, NetworkSpec spec,
      absl::AnyInvocable<void(absl::StatusOr<TaskNetwork>)> done) = 0;

  // Removes the network `id`, if it exists. An empty `id.task` removes all the
  // networks of the allocation. Their processes must have exited.
  virtual void Release(const NetworkId& id,
                       absl::AnyInvocable<void()> done) = 0;

  // Resumes serving the networks that an earlier run of the program created for
  // the allocations in `kept`, and removes all others. Must be called once,
  // before `Acquire` and `Release`.
  virtual void Sweep(std::set<std::string> kept) = 0;

  // Replaces the view of the mesh. Must be called after `Sweep`, with the last
  // view of the earlier run or an empty one, and then after each change.
  // Acquiring a new kMesh network fails unless the view's subnet contains its
  // address. A view without a subnet removes the node from the mesh once its
  // last kMesh network is released. Failures are retried.
  virtual void SetMesh(MeshView view) = 0;

  // Returns the reason why the view cannot be enforced at the moment, or OK.
  virtual absl::Status MeshStatus() const = 0;
  virtual MeshHealth Health() const = 0;

  // Tells the resolver where to find services. A null source finds none.
  virtual void SetServiceSource(ServiceSource source) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_TASK_NETWORKS_H_
