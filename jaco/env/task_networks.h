#ifndef JACO_ENV_TASK_NETWORKS_H_
#define JACO_ENV_TASK_NETWORKS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"

namespace jaco::env {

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

struct NetworkSpec {
  enum class Mode {
    kBridge,  // A namespace with an address on the node's bridge.
    kNone,    // A namespace with only a loopback interface.
    kHost,    // No namespace. The task only gets the node's service resolver.
  };
  Mode mode = Mode::kBridge;
  std::vector<PortMapping> ports = {};    // Only used with kBridge.
  std::string job_namespace = "default";  // Its services are resolved first.
  // Namespaces on the bridge with the same name and job namespace resolve each
  // other's aliases, which are in lower case.
  std::string name = {};
  std::vector<std::string> aliases = {};
};

// The contents of a resolv.conf file.
struct DnsSettings {
  std::vector<std::string> servers = {}, searches = {}, options = {};
};

struct TaskNetwork {
  std::string namespace_path = {};  // A file for setns. Empty with kHost.
  std::string address = {};         // Empty unless the mode is kBridge.
  std::string gateway = {};         // The node's address on the bridge, if any.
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

  // Tells the resolver where to find services. A null source finds none.
  virtual void SetServiceSource(ServiceSource source) = 0;
};

}  // namespace jaco::env

#endif  // JACO_ENV_TASK_NETWORKS_H_
