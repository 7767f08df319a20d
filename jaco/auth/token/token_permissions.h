// Derives a token's permissions from its roles and policies.

#ifndef JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_
#define JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_

#include <memory>

#include "absl/status/status.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/api.h"
#include "jaco/server/permissions.h"

namespace jaco::server {

// The prefix of a token role that names an ACL role. Without it, a role could
// change its meaning when jaco gets a built-in role of the same name.
inline constexpr absl::string_view kAclRolePrefix = "acl:";

// Converts the roles "read-only", "privileged" and "agent" to their flags,
// removes "operator", and sorts the rest. Returns validation_failed for an
// unknown role or an invalid combination.
absl::Status NormalizeRoles(IssueTokenRequest* request);

// Returns the permissions of `token`, or null for an operator token.
std::shared_ptr<const Permissions> PermissionsOf(
    const fsm::Token& token, const fsm::ClusterState& state);

// Returns the permissions from the policies that are attached to a task.
Permissions PermissionsOfTask(const fsm::PolicyWorkload& task,
                              const fsm::AclState& acl);

}  // namespace jaco::server

#endif  // JACO_AUTH_TOKEN_TOKEN_PERMISSIONS_H_
