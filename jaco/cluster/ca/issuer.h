// Finds the CA that issued a certificate, using only local data, for a server
// that has not contacted its peers yet.

#ifndef JACO_CLUSTER_CA_ISSUER_H_
#define JACO_CLUSTER_CA_ISSUER_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/env/pki.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/raft/log.h"

namespace jaco::server {

struct Issuer {
  fsm::Authority authority;  // including its encrypted key
  std::string cluster_id;
};

// Returns the issuer of the first of `certificates`, which may have expired, or
// nullopt if the issuer is unknown. Searches `state` and the later entries of
// `log`. Those entries need not be committed: the CA has evidently signed a
// certificate, and the entry contains its key.
std::optional<Issuer> FindIssuer(const fsm::ClusterState& state,
                                 const raft::Log& log,
                                 absl::string_view certificates, env::Pki& pki);

}  // namespace jaco::server

#endif  // JACO_CLUSTER_CA_ISSUER_H_
