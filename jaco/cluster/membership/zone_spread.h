// Chooses the voters of a cluster that has zones. The reasons are in
// docs/internals/decisions/0085-zones.md.

#ifndef JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_SPREAD_H_
#define JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_SPREAD_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "jaco/cluster/membership/voter_policy.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Returns the largest set of voters that keeps a quorum after the loss of any
// one zone. If there is no such set, returns as many voters as `VotersFor`
// allows, spread as evenly as possible. A member without a zone is a zone of
// its own. The result is sorted and includes `leader`. Returns nullopt if the
// live voters of the result would not be a quorum.
//
// `members` are those that may vote, and `present` is the number of voters now.
std::optional<std::vector<raft::NodeId>> SpreadVoters(
    std::vector<PolicyMember> members, raft::NodeId leader, size_t present);

}  // namespace jaco::server

#endif  // JACO_JACO_CLUSTER_MEMBERSHIP_ZONE_SPREAD_H_
