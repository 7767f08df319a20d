// The hosts whose agents are those of servers.

#ifndef JACO_NET_SANSIO_SERVER_HOST_H_
#define JACO_NET_SANSIO_SERVER_HOST_H_

#include <map>

#include "absl/strings/string_view.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

// The key is the name of the server, which its agent has, too.
using ServerHosts = std::map<absl::string_view, const jobs::Host*>;

// A server that was wiped has two hosts, and the newer one counts. The result
// lives until the state changes.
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

#endif  // JACO_NET_SANSIO_SERVER_HOST_H_
