// Finds the nodes whose agents run on servers.

#ifndef JACO_JOBS_HTTP_SERVER_HOST_H_
#define JACO_JOBS_HTTP_SERVER_HOST_H_

#include <map>

#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::net {

// Maps a server's name, which is also the name of its agent, to its node.
using ServerHosts = std::map<absl::string_view, const jobs::Host*>;

// Returns the node of each server. A server that was wiped has two nodes, and
// the newer one is used. The result is valid until the state changes.
inline ServerHosts HostsOfServers(const jobs::JobTables& tables) {
  ServerHosts hosts;
  for (const auto& [id, host] : tables.hosts()) {
    if (host.server_address().empty()) continue;
    const jobs::Host*& known = hosts[host.facts().name()];
    if (known == nullptr || known->create_index() < host.create_index()) {
      known = &host;
    }
  }
  return hosts;
}

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_SERVER_HOST_H_
