// Derives a token's permissions from its roles and policies.

#ifndef JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_
#define JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_

#include <memory>

#include "absl/status/status.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Converts the roles "read-only", "privileged" and "agent" to their flags,
// removes "operator", and sorts the rest. Returns validation_failed for an
// unknown role or an invalid combination.
absl::Status NormalizeRoles(IssueTokenRequest* request);

// Returns the permissions of `token`, or null for an operator token.
std::shared_ptr<const Permissions> PermissionsOf(
    const fsm::Token& token, const fsm::ClusterState& state);

}  // namespace jaco::server

#endif  // JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_
