// What a new cluster starts with.

#ifndef JACO_SERVER_NODE_FOUNDING_H_
#define JACO_SERVER_NODE_FOUNDING_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/fsm/command.pb.h"
#include "jaco/raft/types.h"
#include "jaco/server/crypto/secrets.h"

namespace jaco::server {

// An initial member of the cluster that Node::Found bootstraps.
struct InitialMember {
  raft::NodeId id;
  std::string name;
  std::string address;
  // What the member would announce about itself, if this server knows it.
  std::string version = {};
  uint32_t feature_level = 0;
  std::string authority_fingerprint = {};
  std::string zone = {};  // Requires Feature::kZones.
};
// The initial state of a cluster. Identical on every initial member, except for
// `secrets`.
struct Founding {
  std::string cluster_id;
  std::string cluster_name;
  // The lower-case hex hash of the operator token `bootstrap`.
  std::string token_hash;
  int64_t time_unix_ms = 0;
  std::vector<InitialMember> members;
  std::vector<fsm::Authority> authorities;
  std::optional<fsm::User> user;
  // This member's own secrets, which are written before the cluster is
  // bootstrapped.
  SecretFiles secrets;
  bool rack_aware = false;  // See fsm::Cluster.
};

// The name that earlier releases used.
using FoundingMember = InitialMember;

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_FOUNDING_H_
