#ifndef JACO_CMD_DAEMON_DNS_API_H_
#define JACO_CMD_DAEMON_DNS_API_H_

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/app/server.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/cmd/config/config.h"
#include "jaco/env/clock.h"
#include "jaco/jobs/dns/dns_listener.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace jaco::cmd {

// Serves DNS queries for the services in this server's state. Must be used on
// the event loop thread.
class DnsApi {
 public:
  // `config`, `server` and `clock` must outlive this object.
  DnsApi(const DnsConfig& config, server::Server* server,
         const env::Clock* clock, Prng prng);

  // Listens on the configured addresses. Returns the errors of net::Listen.
  absl::Status Listen(boost::asio::io_context& io, Logger* logger);

 private:
  struct CacheEntry {
    // The fingerprints (ServiceIndex::mark) of all services with this name,
    // ignoring case. The entry is stale once they change.
    std::vector<uint64_t> marks;
    Instant until;
    std::vector<net::DnsInstance> instances;
  };

  const std::vector<net::DnsInstance>* Find(const std::string& name);

  const DnsConfig& config_;
  server::Server& server_;
  const env::Clock& clock_;
  // Cached lookups, keyed by lower-case service name.
  std::map<std::string, CacheEntry> known_;
  net::DnsZone zone_;
  std::list<net::DnsListener> listeners_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_DNS_API_H_
