// Requests to another node's agent. A frame is a message after its size, which
// has four bytes in network order. A lost connection gives kUnavailable.

#ifndef JACO_AGENT_COPIER_PEER_CALLS_H_
#define JACO_AGENT_COPIER_PEER_CALLS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {

absl::Status SendFrame(const Worker& worker, int socket,
                       const google::protobuf::MessageLite& message);
absl::Status ReceiveFrame(const Worker& worker, int socket,
                          google::protobuf::MessageLite& message);

// Receives a response, and returns its error if it has one.
absl::StatusOr<PeerResponse> ReceiveResponse(const Worker& worker, int socket);

// Returns a connection on which the step's peer has accepted the request. Waits
// for a while if the peer is unreachable or does not have its grant yet.
absl::StatusOr<Tunnel> CallPeer(
    const Worker& worker, PeerRequest::Kind kind,
    const std::vector<std::string>& directories = {});

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_PEER_CALLS_H_
