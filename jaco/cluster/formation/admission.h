// Decides which member a server becomes when it asks for a join token. See
// docs/internals/decisions/0039-etcd-members.md.

#ifndef JACO_CLUSTER_FORMATION_ADMISSION_H_
#define JACO_CLUSTER_FORMATION_ADMISSION_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"
#include "jaco/server/options.h"

namespace jaco::server {

// The identity of a bootstrap peer that presented an etcd peer certificate.
inline constexpr absl::string_view kPeerCertificateIdentity =
    "peer_certificate";

// Returns true unless `caller` has proved that it knows a secret bootstrap key.
bool MustBeListed(const BootstrapOptions& options, const Caller& caller);

// Returns true if `options.retry_join` lists the sender of `request`.
bool IsInitialPeer(const BootstrapOptions& options,
                   const HelloRequest& request);

// Returns config_mismatch if this server and the sender of `request` both have
// an initial cluster token, and the tokens differ.
absl::Status CheckInitialClusterToken(const BootstrapOptions& options,
                                      const HelloRequest& request);

// Ends the errors of attempts to join a server of another region.
inline constexpr absl::string_view kFederationAdvice =
    "; to federate two regions, run `jaco region token` in one and `jaco "
    "region join` in the other";

// Returns config_mismatch unless the server `name`, whose `region` setting is
// given, may be in one cluster with this server.
absl::Status CheckSameRegion(const NodeOptions& options, absl::string_view name,
                             absl::string_view region);

// Returns the id of the unstarted node that was added for the sender of
// `request`, or 0 if the sender joins as a new node. Returns permission_denied
// if the sender must be listed and is not, and node_already_member if it must
// be listed and a node has its name. Returns config_mismatch if its build is
// too old to take the id.
absl::StatusOr<uint64_t> ChooseJoiningNode(const fsm::ClusterState& state,
                                           const BootstrapOptions& options,
                                           const Caller& caller,
                                           const HelloRequest& request);

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_ADMISSION_H_
