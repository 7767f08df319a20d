#ifndef JACO_CMD_DAEMON_DNS_API_H_
#define JACO_CMD_DAEMON_DNS_API_H_

#include <list>

#include "absl/status/status.h"
#include "jaco/app/config/config.h"
#include "jaco/app/server.h"
#include "jaco/app/server_zone.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/env/clock.h"
#include "jaco/jobs/dns/transport/dns_listener.h"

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
  const DnsConfig& config_;
  app::ServerZone zone_;
  std::list<jobs::DnsListener> listeners_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_DNS_API_H_
