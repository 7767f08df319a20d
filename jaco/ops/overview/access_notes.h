#ifndef JACO_JACO_OPS_OVERVIEW_ACCESS_NOTES_H_
#define JACO_JACO_OPS_OVERVIEW_ACCESS_NOTES_H_

#include <vector>

#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/health/health.h"

namespace jaco::server {

// Returns true if anybody may renew etcd leases, even while auth is enabled.
bool AreRenewalsExempt(const fsm::ClusterState& state);

// Names what still lets the teams of a cluster affect each other. A cluster has
// teams if a token has a policy, and there is a namespace besides the default.
std::vector<jobs::Problem> AccessNotes(const fsm::ClusterState& state);

}  // namespace jaco::server

#endif  // JACO_JACO_OPS_OVERVIEW_ACCESS_NOTES_H_
