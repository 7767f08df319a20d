// Draws conclusions from HAProxy's checks of replicas and of another node.

#ifndef JACO_AGENT_INGRESS_HAPROXY_SERVER_CHECKS_H_
#define JACO_AGENT_INGRESS_HAPROXY_SERVER_CHECKS_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/ingress/haproxy/master_socket.h"
#include "jaco/agent/ingress/ingress_options.h"
#include "jaco/agent/network/outages.h"
#include "jaco/base/time.h"

namespace jaco::agent {

class ServerChecks {
 public:
  // `path` is a file in which to remember the ports that have worked.
  explicit ServerChecks(std::string path) : outages_(std::move(path)) {}

  // Must be called about once a second, before the other methods.
  void Update(const ProxyServerStates& servers);

  // Removes the backends of TCP ports that do not accept connections, unless a
  // port has no others. The kernel cannot try a second backend.
  void Filter(std::vector<ProxyPort>& ports) const;

  // Adds the routes and ports that have not worked for a while, here or at the
  // neighbor.
  void Examine(const IngressSpec& spec, const IngressOptions& options,
               Instant now, NetworkFaults& faults);

 private:
  bool HasPassing(const std::string& section,
                  const std::vector<IngressBackend>& backends) const;
  void ExaminePort(const IngressSpec& spec, const ProxyPort& port,
                   const std::set<std::string>& listening, Instant now,
                   NetworkFaults& faults);
  void ExamineNeighbor(const IngressSpec& spec, uint16_t port,
                       bool is_for_routes, Instant now, NetworkFaults& faults);

  // These have names in the form "BACKEND/SERVER".
  std::set<std::string> known_, passing_;
  Outages outages_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_HAPROXY_SERVER_CHECKS_H_
