#include "jaco/net/peer/peer_lookup.h"

#include <unistd.h>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <memory>
#include <utility>

#include "jaco/net/name_lookup.h"

namespace jaco::net {
namespace {

using boost::system::error_code;
using Descriptor = boost::asio::posix::stream_descriptor;

absl::StatusOr<PeerEndpoints> EndpointsOf(const NameLookup::Result& found,
                                          uint16_t port) {
  if (!found.ok()) return found.status();
  PeerEndpoints endpoints;
  for (const std::string& text : *found) {
    error_code error;
    boost::asio::ip::make_address(text, error);
    if (!error) endpoints.push_back({text, port});
  }
  return endpoints;
}

}  // namespace

void LookUpPeer(
    boost::asio::io_context& context, const std::string& host, uint16_t port,
    absl::AnyInvocable<void(const absl::StatusOr<PeerEndpoints>&)> done) {
  error_code not_numeric;
  boost::asio::ip::make_address(host, not_numeric);
  if (!not_numeric) return done(PeerEndpoints{HostPort{host, port}});
  const NameLookup lookup(host);
  // Duplicate the descriptor, because the lookup keeps its own until it
  // finishes.
  const int fd = dup(lookup.fd());
  if (fd < 0)
    return done(absl::UnavailableError("no file descriptors are left"));
  const auto ready = std::make_shared<Descriptor>(context, fd);
  ready->async_wait(Descriptor::wait_read,
                    [ready, lookup, port,
                     done = std::move(done)](const error_code& error) mutable {
                      if (!error) done(EndpointsOf(lookup.result(), port));
                    });
}

}  // namespace jaco::net
