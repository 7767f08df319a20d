// The DNS zone of the services in a server's state.

#ifndef JACO_APP_SERVER_ZONE_H_
#define JACO_APP_SERVER_ZONE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/app/server.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace jaco::app {

// Must be used on the event loop thread.
class ServerZone {
 public:
  // `server` and `clock` must live as long as the zone gets queries.
  ServerZone(std::string domain, server::Server* server,
             const env::Clock* clock, Prng prng);
  ServerZone(const ServerZone&) = delete;
  ServerZone& operator=(const ServerZone&) = delete;

  jobs::DnsZone& zone() { return zone_; }

 private:
  struct CacheEntry {
    // The fingerprints (ServiceIndex::mark) of all services with this name,
    // ignoring case. The entry is stale once they change.
    std::vector<uint64_t> marks;
    Instant until;
    std::vector<jobs::DnsInstance> instances;
  };

  const std::vector<jobs::DnsInstance>* Find(const std::string& name);

  server::Server& server_;
  const env::Clock& clock_;
  // Cached lookups, keyed by lower-case service name.
  std::map<std::string, CacheEntry> known_;
  jobs::DnsZone zone_;
};

}  // namespace jaco::app

#endif  // JACO_APP_SERVER_ZONE_H_
