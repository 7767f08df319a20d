// Finds the nodes whose agents run on servers.

#ifndef JACO_JOBS_HTTP_SERVER_HOST_H_
#define JACO_JOBS_HTTP_SERVER_HOST_H_

#include <map>

#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::jobs::http {

// Maps a server's name, which is also the name of its agent, to its node.
using ServerHosts = std::map<absl::string_view, const Host*>;

// Returns the node of each server. A server that was wiped has two nodes, and
// the newer one is used. The result is valid until the state changes.
inline ServerHosts HostsOfServers(const JobTables& tables) {
  ServerHosts hosts;
  for (const auto& [id, host] : tables.hosts()) {
    if (host.server_address().empty()) continue;
    const Host*& known = hosts[host.facts().name()];
    if (known == nullptr || known->create_index() < host.create_index()) {
      known = &host;
    }
  }
  return hosts;
}

// Returns the node of the server with this name, or null. A server without an
// HTTPS address, such as a development server, leaves no address in its node.
// That node is then the only one, because no other agent can connect.
inline const Host* HostOfServer(const JobTables& tables,
                                absl::string_view name) {
  if (tables.hosts().size() == 1) {
    const Host& only = tables.hosts().begin()->second;
    return only.facts().name() == name ? &only : nullptr;
  }
  const ServerHosts hosts = HostsOfServers(tables);
  const auto found = hosts.find(name);
  return found == hosts.end() ? nullptr : found->second;
}

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_SERVER_HOST_H_
