// The messages of a join that both `auth` and `cluster` depend on.

#ifndef JACO_SERVER_JOIN_MESSAGES_H_
#define JACO_SERVER_JOIN_MESSAGES_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace jaco::server {

struct IssueJoinTokenRequest {
  std::string node_name;  // if set, only this node may use the token
  uint64_t node_id = 0;   // if set, the unstarted node that the token starts
};
struct IssueJoinTokenResponse {
  std::string join_token;  // secret, never shown again; see JoinToken
  absl::Time expires_at;
  std::string ca_cert = {};  // PEM: the trusted CAs
  // The advertised API address (host:port) of the responding server, or empty
  // if the server does not know its address.
  std::string peer = {};
};

// The request that a joining server sends to a member. The join token is passed
// separately, in the Caller.
struct AdmitRequest {
  uint64_t node_id = 0;
  std::string node_name;
  std::string address;              // the joining server's peer address
  std::string certificate_request;  // PEM
  std::string version;              // the joining server's build version
  uint32_t feature_level = 0;
  // See fsm::Node. Members of releases without zones refuse these fields.
  std::string zone = {};
  bool non_voter = false;
  std::string region = {};  // The setting. These members refuse it too.
};
struct AdmitResponse {
  std::string cluster_id;
  // PEM: the node's certificate, and the cross certificates that link it to
  // older CAs.
  std::string certificates;
  std::string bundle;   // PEM: the trusted CAs
  std::string keyring;  // secret; see Keyring::Encode
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOIN_MESSAGES_H_
