#ifndef JACO_AGENT_INGRESS_NODE_INGRESS_H_
#define JACO_AGENT_INGRESS_NODE_INGRESS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/ingress/backend_prober.h"
#include "jaco/agent/ingress/haproxy/down_servers.h"
#include "jaco/agent/ingress/haproxy/haproxy.h"
#include "jaco/agent/ingress/haproxy/listeners.h"
#include "jaco/agent/ingress/ingress_options.h"
#include "jaco/agent/ingress/tls/secret_files.h"
#include "jaco/agent/ingress/udp_ports.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Returns the directory with the files of an agent's ingress.
std::string IngressDirectoryOf(const IngressOptions& options);
// Returns true if `path` is on a tmpfs.
bool IsInMemory(const std::string& path);

// Brings the node's proxy, rules and files in line with a spec. All methods
// block.
class NodeIngress {
 public:
  explicit NodeIngress(IngressOptions options);

  // Takes effect with the next Apply.
  void SetSecrets(IngressSecrets secrets);
  // Returns the problems. Must be repeated about once a second. A spec without
  // routes and ports removes everything.
  std::vector<std::string> Apply(IngressSpec spec, Instant now);

 private:
  absl::Status PrepareFiles();
  absl::Status ApplyToProxy(const IngressSpec& spec, Instant now,
                            std::vector<std::string>& problems);
  void RemoveFiles();

  const IngressOptions options_;
  const std::string directory_;
  std::optional<IngressSecrets> unwritten_;
  std::optional<SecretFiles> files_;
  BackendProber prober_;
  ListenerFinder listeners_;
  Haproxy proxy_;
  DownServers down_servers_;
  UdpPorts udp_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_NODE_INGRESS_H_
