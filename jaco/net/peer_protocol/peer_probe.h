#ifndef JACO_NET_PEER_PROTOCOL_PEER_PROBE_H_
#define JACO_NET_PEER_PROTOCOL_PEER_PROBE_H_

#include "absl/functional/any_invocable.h"
#include "jaco/env/network.h"
#include "jaco/env/reactor.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/peer_protocol/peer_transport_options.h"

namespace jaco::net {

// Checks whether the server `at.id` presents its certificate at one of the
// addresses of `at.host_port`, and passes the result to `done`. Sends no
// application data, and takes at most options.connect_timeout per address.
// `done` runs later on the event loop, or never if the loop stops first.
// `reactor` and `dialer` must live as long as `done`.
void ProbePeer(env::Reactor& reactor, PeerDialer& dialer,
               const env::PeerAddress& at, const PeerTransportOptions& options,
               absl::AnyInvocable<void(bool)> done);

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PROTOCOL_PEER_PROBE_H_
