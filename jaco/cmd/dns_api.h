#ifndef JACO_CMD_DNS_API_H_
#define JACO_CMD_DNS_API_H_

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/cmd/config.h"
#include "jaco/env/clock.h"
#include "jaco/net/dns_listener.h"
#include "jaco/net/dns_zone.h"
#include "jaco/server/server.h"

namespace jaco::cmd {

// The services in the state of this server, by DNS. Loop thread.
class DnsApi {
 public:
  // The first three outlive this object.
  DnsApi(const DnsConfig& config, server::Server* server,
         const env::Clock* clock, Prng prng);

  // The errors are those of net::Listen.
  absl::Status Listen(boost::asio::io_context& io, Logger* logger);

 private:
  struct Known {
    std::vector<uint64_t> marks;  // of the services with that name in any case
    Instant until;
    std::vector<net::DnsInstance> instances;
  };

  const std::vector<net::DnsInstance>* Find(const std::string& name);

  const DnsConfig& config_;
  server::Server& server_;
  const env::Clock& clock_;
  std::map<std::string, Known> known_;  // by the name in lower case
  net::DnsZone zone_;
  std::list<net::DnsListener> listeners_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DNS_API_H_
