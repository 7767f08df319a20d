// Requests of the Auth service as changes of the replicated state. Each finds
// in that why there can be no such change: one of etcd's errors.

#ifndef JACO_SERVER_ETCD_ACCOUNT_CHANGE_H_
#define JACO_SERVER_ETCD_ACCOUNT_CHANGE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/etcd/proto/admin.pb.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/resources/role/role_state.pb.h"
#include "jaco/server/etcd/call.h"

namespace jaco::server {

using PlannedChange = absl::StatusOr<fsm::KeyAccessChange>;

PlannedChange PlanEnable(const fsm::ClusterState& state,
                         const etcdserverpb::AuthEnableRequest& request);
PlannedChange PlanDisable(const fsm::ClusterState& state,
                          const etcdserverpb::AuthDisableRequest& request);

// `user` has the new password.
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

// The error of a change that did not find the state as it was planned for.
absl::Status ChangeErrorOf(const absl::Status& status);

// The caller as the audit log has it; empty for one that does not say.
std::string IdentityOf(const fsm::ClusterState& state,
                       const CallMetadata& caller, absl::Time now);

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_ACCOUNT_CHANGE_H_
