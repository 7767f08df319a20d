#include "jaco/net/api/route.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/net/api/http_error.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

HttpResponse JacoError(const absl::Status& status,
                       const ClientTraits& /*asker*/) {
  return ErrorResponse(status);
}

// Returns true for callers on the unix socket, whose file permissions make them
// operators.
bool IsLocal(const server::Caller& caller) {
  return caller.identity == server::Caller().identity;
}

absl::Status Denied(absl::string_view why) {
  return MakeError(ErrorCode::kPermissionDenied, why);
}

// Refuses credentials that are valid only for one specific route.
absl::Status CheckToken(const server::Caller& caller) {
  if (!caller.join_token_hash.empty()) {
    return Denied("a join token is valid only for joining");
  }
  if (caller.bootstrap_peer) {
    return Denied("the bootstrap key is valid only for the bootstrap call");
  }
  if (caller.agent != server::Caller::Agent::kNo) {
    return Denied("an agent token may only request work");
  }
  if (caller.anonymous) return Denied("a token is required");
  return absl::OkStatus();
}

absl::Status CheckOperator(const server::Caller& caller) {
  if (caller.rights == nullptr) return CheckToken(caller);
  return Denied("this requires an operator token, but the token of " +
                caller.identity + " is limited by roles or policies");
}

struct NamedRight {
  Access access;
  server::TokenPermission right;
  absl::string_view name;
};
constexpr NamedRight kRights[] = {
    {Access::kListJobs, server::kListJobs, "list jobs"},
    {Access::kParseJobs, server::kParseJobs, "parse jobs"},
    {Access::kReadJobs, server::kReadJobs, "read jobs"},
    {Access::kReadServices, server::kReadServices, "read services"},
    {Access::kRegisterJobs, server::kRegisterJobs, "register jobs"},
    {Access::kPlanJobs, server::kPlanJobs, "plan jobs"},
    {Access::kEvaluateJobs, server::kEvaluateJobs, "evaluate jobs"},
    {Access::kStopJobs, server::kStopJobs, "stop jobs"},
    {Access::kPurgeJobs, server::kPurgeJobs, "purge jobs"},
    {Access::kRevertJobs, server::kRevertJobs, "revert jobs"},
    {Access::kMarkJobs, server::kMarkJobs, "mark versions"},
    {Access::kScaleJobs, server::kScaleJobs, "scale jobs"},
    {Access::kDispatchJobs, server::kDispatchJobs, "dispatch jobs"},
    {Access::kLaunchJobs, server::kLaunchJobs, "launch jobs"},
    {Access::kFailDeployments, server::kFailDeployments, "fail deployments"},
    {Access::kPauseDeployments, server::kPauseDeployments, "pause deployments"},
    {Access::kPromoteDeployments, server::kPromoteDeployments,
     "promote deployments"},
    {Access::kSetAllocationHealth, server::kSetAllocationHealth,
     "judge allocations"},
    {Access::kReadScaling, server::kReadScaling, "read scaling"},
    {Access::kReadLogs, server::kReadLogs, "read logs"},
    {Access::kSteerTasks, server::kSteerTasks, "steer tasks"},
    {Access::kReadHosts, server::kReadHosts, "read nodes"},
    {Access::kWriteHosts, server::kWriteHosts, "change nodes"},
    {Access::kReadServer, server::kReadServer, "read the server"},
    {Access::kWriteServer, server::kWriteServer, "change the server"},
    {Access::kReadCluster, server::kReadCluster, "read the cluster"},
    {Access::kWriteCluster, server::kWriteCluster, "change the cluster"},
    {Access::kExecTasks, server::kExecTasks, "exec in tasks"},
    {Access::kRunActions, server::kRunActions, "run actions"},
    {Access::kReadFiles, server::kReadFiles, "read files"},
    {Access::kReadUsage, server::kReadUsage, "read usage"},
    {Access::kTagJobs, server::kTagJobs, "tag versions"},
    {Access::kCollectAllocations, server::kCollectAllocations,
     "collect allocations"},
    {Access::kDeleteServices, server::kDeleteServices, "delete services"},
    {Access::kUnblockDeployments, server::kUnblockDeployments,
     "unblock deployments"},
};

const NamedRight& RightOf(Access access) {
  const auto* found = std::ranges::find(kRights, access, &NamedRight::access);
  JACO_CHECK(found != std::end(kRights));
  return *found;
}

// A WebSocket opens with GET, but a command in a task can change anything.
// Files may hold rendered secrets, which the role read-only does not include.
bool ExceedsReadOnly(Access access, const server::Caller& caller) {
  if (!caller.read_only) return false;
  return access == Access::kExecTasks || access == Access::kRunActions ||
         (access == Access::kReadFiles && caller.rights == nullptr &&
          !caller.privileged);
}

absl::Status CheckRight(const NamedRight& right, const server::Caller& caller) {
  if (May(caller, right.right) && !ExceedsReadOnly(right.access, caller)) {
    return CheckToken(caller);
  }
  return Denied(
      absl::StrCat("the token of ", caller.identity, " may not ", right.name));
}

}  // namespace

const PathFamily kJacoPaths = {.name = "jaco", .error = JacoError};

absl::string_view AccessName(Access access) {
  switch (access) {
    case Access::kAnybody:
      return "anybody";
    case Access::kAnybodyUntilMember:
      return "anybody until member";
    case Access::kOperator:
      return "operator";
    case Access::kPrivileged:
      return "privileged";
    case Access::kThisHost:
      return "this host";
    case Access::kJoinToken:
      return "join token";
    case Access::kBootstrapKey:
      return "bootstrap key";
    case Access::kRegion:
      return "region";
    case Access::kAgent:
      return "agent";
    case Access::kAnyToken:
      return "any token";
    case Access::kByPermissions:
      return "per resource";
    default:
      return RightOf(access).name;
  }
}

absl::string_view ReadFromName(ReadFrom from) {
  switch (from) {
    case ReadFrom::kNothing:
      return "write";
    case ReadFrom::kThisServer:
      return "this server";
    case ReadFrom::kLeader:
      return "leader";
    case ReadFrom::kLeaderUnlessStale:
      return "leader unless stale";
  }
  return "";
}

absl::Status NoService() {
  return MakeError(ErrorCode::kNotFound, "this server has no such service");
}

absl::Status CheckAccess(Access access, const server::Caller& caller) {
  const auto allow = [](bool allowed, absl::string_view why) {
    return allowed ? absl::OkStatus() : Denied(why);
  };
  switch (access) {
    case Access::kAnybody:
      return absl::OkStatus();
    case Access::kAnybodyUntilMember:
      // Callers are anonymous only while this server is not a member.
      return caller.anonymous ? absl::OkStatus() : CheckOperator(caller);
    case Access::kOperator:
      return CheckOperator(caller);
    case Access::kPrivileged:
      return allow(caller.privileged || IsLocal(caller),
                   "a privileged token (`jaco token issue --allow-privileged`) "
                   "or the unix socket is required");
    case Access::kThisHost:
      return allow(IsLocal(caller),
                   "this works over the server's unix socket only");
    case Access::kJoinToken:
      return allow(!caller.join_token_hash.empty(), "a join token is required");
    case Access::kBootstrapKey:
      return allow(caller.bootstrap_peer, "the bootstrap key is required");
    case Access::kRegion:
      return allow(!caller.region_key.empty(),
                   "only the servers of other regions may call this path");
    case Access::kAgent:
      return caller.agent == server::Caller::Agent::kNo ? CheckOperator(caller)
                                                        : absl::OkStatus();
    case Access::kAnyToken:
    case Access::kByPermissions:
      return CheckToken(caller);
    default:
      return CheckRight(RightOf(access), caller);
  }
}

}  // namespace jaco::net
