// From the roles and policies that a token names to what it may do.

#ifndef JACO_RESOURCES_TOKEN_TOKEN_SERVICE_RIGHTS_H_
#define JACO_RESOURCES_TOKEN_TOKEN_SERVICE_RIGHTS_H_

#include <memory>

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Turns the roles "read-only", "privileged" and "agent" into the flags that
// they stand for, takes "operator" out, and sorts the rest. validation_failed
// for a role that there is not, and for rights that do not go together.
absl::Status SettleRoles(IssueTokenRequest* request);

// The result is null for an operator's token.
std::shared_ptr<const Rights> RightsOf(const fsm::Token& token,
                                       const fsm::ClusterState& state);

}  // namespace jaco::server

#endif  // JACO_RESOURCES_TOKEN_TOKEN_SERVICE_RIGHTS_H_
