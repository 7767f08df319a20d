#ifndef JACO_JOBS_DNS_TRANSPORT_DNS_LISTENER_H_
#define JACO_JOBS_DNS_TRANSPORT_DNS_LISTENER_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming): Boost's name.
}  // namespace boost::asio

namespace jaco::jobs {

// Serves DNS over UDP and TCP at one address. Must be used on the event loop
// thread.
class DnsListener {
 public:
  // The maximum number of TCP connections. Beyond it, the connection that has
  // been idle longest is closed.
  static constexpr size_t kConnectionsMax = 64;
  static constexpr size_t kQueryBytesMax = 4096;
  // The time limit for each query and its response on a TCP connection.
  static constexpr Duration kIdleTimeout = Seconds(10);

  // `io` and `zone` must outlive the listener.
  DnsListener(boost::asio::io_context& io, DnsZone* zone);
  // Replies that come after the listener is destroyed are dropped.
  DnsListener(boost::asio::io_context& io, DnsHandler handler);
  ~DnsListener();

  // Starts listening. Call it only once. Returns the same result and errors as
  // net::Listen.
  absl::StatusOr<uint16_t> Listen(absl::string_view host_port);

 private:
  class Sockets;
  const std::shared_ptr<Sockets> sockets_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_DNS_TRANSPORT_DNS_LISTENER_H_
