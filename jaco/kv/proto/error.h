// The fixed set of errors of etcd's v3 API. Clients compare the exact texts,
// and then the codes.
//
// Errors are passed as absl::Status. MakeError attaches an `Error` to a status
// and ErrorOf retrieves it. The values of absl::StatusCode are the same as
// gRPC's.

#ifndef JACO_KV_PROTO_ERROR_H_
#define JACO_KV_PROTO_ERROR_H_

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::etcd {

enum class Error {
  // Invalid argument.
  kKeyNotProvided,
  kKeyNotFound,
  kValueProvided,
  kLeaseProvided,
  kTooManyOperations,
  kDuplicateKey,
  kMemberUrlsInvalid,
  kRequestTooLarge,
  kUserNameEmpty,
  kRoleNameEmpty,
  kAuthenticationFailed,
  kInvalidAuthManagement,
  kAuthRevisionOld,
  kPermissionNotGiven,
  kDowngradeVersionFormat,
  kDowngradeVersionInvalid,
  kSortOptionInvalid,
  kClientApiVersionInvalid,
  kCompareInvalid,  // jaco only; etcd treats an unknown comparison as true
  // Not found.
  kLeaseNotFound,
  kMemberNotFound,
  // Permission denied.
  kPermissionDenied,
  // Resource exhausted.
  kNoSpace,
  kTooManyRequests,
  kAnswerTooLarge,  // jaco only; etcd does not limit responses
  kAnswerDropped,   // jaco only; the write took effect
  // Failed precondition.
  kLeaseExists,
  kMemberIdExists,
  kPeerUrlsExist,
  kNotEnoughStartedMembers,
  kNotALearner,
  kLearnerNotReady,
  kTooManyLearners,
  kNotLeader,
  kBadLeaderTransferee,
  kRootUserMissing,
  kRootRoleMissing,
  kUserExists,
  kUserNotFound,
  kRoleExists,
  kRoleNotFound,
  kRoleNotGranted,
  kPermissionNotGranted,
  kAuthNotEnabled,
  kDowngradeInProgress,
  kNoDowngrade,
  kClusterIdMismatch,
  kClusterVersionUnavailable,
  kNotCapable,
  kNotSupportedForLearner,
  kFollowing,  // jaco only
  // Out of range.
  kCompacted,
  kFutureRevision,
  kLeaseTtlTooLarge,
  // Unavailable.
  kNoLeader,
  kLeaderChanged,
  kStopped,
  kTimeout,
  kTimeoutLeaderFailure,
  kTimeoutConnectionLost,
  kTimeoutAppliedIndex,
  kUnhealthyCluster,
  // Data loss.
  kCorrupt,
  // Unauthenticated.
  kInvalidAuthToken,
  // Cancelled, deadline exceeded.
  kWatchCanceled,
  kRequestCanceled,
  kDeadlineExceeded,
  // Unknown: errors of the Election service.
  kElectionNoLeader,
  kElectionNotLeader,
  kElectionLeaderMissing,
};

// Returns the text that clients see. It has static lifetime.
absl::string_view ErrorText(Error error);
absl::StatusCode ErrorStatusCode(Error error);

// Returns a status with the code and text of `error`.
absl::Status MakeError(Error error);

// Returns the error that MakeError attached, or nullopt for any other status.
std::optional<Error> ErrorOf(const absl::Status& status);

}  // namespace jaco::etcd

#endif  // JACO_KV_PROTO_ERROR_H_
