#ifndef JACO_NET_DNS_LISTENER_H_
#define JACO_NET_DNS_LISTENER_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/net/dns_zone.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace jaco::net {

// The sockets of DNS at one address, for UDP and TCP. Loop thread.
class DnsListener {
 public:
  static constexpr size_t kConnectionsMax = 64;  // the longest idle one goes
  static constexpr size_t kQueryBytesMax = 4096;
  // A connection has so long for each question and its answer.
  static constexpr Duration kIdleTimeout = Seconds(10);

  // Both outlive the listener.
  DnsListener(boost::asio::io_context& io, DnsZone* zone);
  ~DnsListener();

  // Once. The result and the errors are those of net::Listen.
  absl::StatusOr<uint16_t> Listen(absl::string_view host_port);

 private:
  class Sockets;
  const std::shared_ptr<Sockets> sockets_;
};

}  // namespace jaco::net

#endif  // JACO_NET_DNS_LISTENER_H_
