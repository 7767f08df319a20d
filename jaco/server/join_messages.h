// The messages of a join that both `auth` and `cluster` depend on.

#ifndef JACO_SERVER_JOIN_MESSAGES_H_
#define JACO_SERVER_JOIN_MESSAGES_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace jaco::server {

struct IssueJoinTokenRequest {
  std::string node_name;  // the only one that it is good for; empty: any
};
struct IssueJoinTokenResponse {
  std::string join_token;  // the only time it is seen; see JoinToken
  absl::Time expires_at;
  std::string ca_cert = {};  // PEM: the trusted authorities
  // host:port of the API of the server that was asked, as others dial it; empty
  // when it does not know.
  std::string peer = {};
};

// What the joining server asks the member for, with the join token in its
// Caller.
struct AdmitRequest {
  uint64_t node_id = 0;
  std::string node_name;
  std::string address;              // of its peer transport
  std::string certificate_request;  // PEM
  std::string version;              // of its build
  uint32_t feature_level = 0;
};
struct AdmitResponse {
  std::string cluster_id;
  std::string certificates;  // PEM: the node's, and what links it to older CAs
  std::string bundle;        // PEM: the trusted authorities
  std::string keyring;       // secret; see Keyring::Encode
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOIN_MESSAGES_H_
