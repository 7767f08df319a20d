// Translates requests of the Auth service into changes of the replicated state.
// Each function returns an etcd error if the current state does not allow the
// change, and an empty change if there is nothing to do.

#ifndef JACO_KV_ETCD_ACCOUNT_CHANGE_H_
#define JACO_KV_ETCD_ACCOUNT_CHANGE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/admin.pb.h"

namespace jaco::server {

using PlannedChange = absl::StatusOr<fsm::KeyAccessChange>;

PlannedChange PlanEnable(const fsm::ClusterState& state,
                         const etcdserverpb::AuthEnableRequest& request);
PlannedChange PlanDisable(const fsm::ClusterState& state,
                          const etcdserverpb::AuthDisableRequest& request);

// `user` contains the hash of the new password.
PlannedChange PlanUserAdd(const fsm::ClusterState& state, fsm::User user);
PlannedChange PlanPassword(const fsm::ClusterState& state, fsm::User user);
PlannedChange PlanUserDelete(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthUserDeleteRequest& request);
PlannedChange PlanUserGrantRole(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthUserGrantRoleRequest& request);
PlannedChange PlanUserRevokeRole(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthUserRevokeRoleRequest& request);

PlannedChange PlanRoleAdd(const fsm::ClusterState& state,
                          const etcdserverpb::AuthRoleAddRequest& request);
PlannedChange PlanRoleDelete(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthRoleDeleteRequest& request);
PlannedChange PlanGrantPermission(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthRoleGrantPermissionRequest& request);
PlannedChange PlanRevokePermission(
    const fsm::ClusterState& state,
    const etcdserverpb::AuthRoleRevokePermissionRequest& request);

// Returns the etcd error for a change that failed because the state changed
// after it was planned.
absl::Status ChangeErrorOf(const absl::Status& status);

// Returns the caller's identity for the audit log, or an empty string for an
// unauthenticated client.
std::string IdentityOf(const fsm::ClusterState& state,
                       const CallMetadata& caller);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ACCOUNT_CHANGE_H_
