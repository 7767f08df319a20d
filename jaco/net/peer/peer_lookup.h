#ifndef JACO_NET_PEER_PEER_LOOKUP_H_
#define JACO_NET_PEER_PEER_LOOKUP_H_

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/net/peer_protocol/peer_link.h"

namespace jaco::net {

// Resolves `host`, a name or an IP address, and calls `done` with its endpoints
// at `port` or with an error. `done` runs on the event loop, possibly before
// this function returns. If the loop stops first, `done` never runs, and
// shutdown does not wait for the name server.
void LookUpPeer(
    boost::asio::io_context& context, const std::string& host, uint16_t port,
    absl::AnyInvocable<void(const absl::StatusOr<PeerEndpoints>&)> done);

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PEER_LOOKUP_H_
