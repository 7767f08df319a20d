// Compares the peer URLs by which etcd's API identifies members.

#ifndef JACO_FSM_PEER_URL_H_
#define JACO_FSM_PEER_URL_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"

namespace jaco::fsm {

// Returns the host:port of a peer URL or an address, in lower case and with
// localhost replaced by 127.0.0.1. Returns an empty string for other text. The
// state machine depends on the result, so it must never change.
std::string CanonicalPeerAddress(absl::string_view url);

// Returns true if `url` names the address of `node` or one of its peer URLs.
bool HasPeerUrl(const Node& node, absl::string_view url);

}  // namespace jaco::fsm

#endif  // JACO_FSM_PEER_URL_H_
