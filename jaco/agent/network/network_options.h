#ifndef JACO_AGENT_NETWORK_NETWORK_OPTIONS_H_
#define JACO_AGENT_NETWORK_NETWORK_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace jaco::agent {

struct NetworkOptions {
  // The agent's directory. It holds the file mesh.key, and its path
  // distinguishes the agents of one machine.
  std::string root;
  // Holds the namespaces and their records. A reboot may empty it.
  std::string run_directory = "/run/jaco-networks";
  // The directories to search for CNI plugins, separated by colons.
  std::string cni_path = "/usr/lib/cni:/opt/cni/bin:/usr/libexec/cni";
  // The bridge's IPv4 subnet, from /16 to /29. If empty, it is the first /20
  // from 172.26.64.0 on that the node has no route to.
  std::string subnet = {};
  // The domain of services, in addition to "consul".
  std::string dns_domain = "jaco";
  // The numeric addresses that resolve other names. If empty, they are those in
  // `resolv_conf`.
  std::vector<std::string> dns_servers = {};
  std::string resolv_conf = "/etc/resolv.conf";
  uint16_t mesh_port = 51820;  // WireGuard's UDP port.
  int mesh_mtu = 1420;         // The tunnel's MTU is at most this.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_NETWORK_OPTIONS_H_
