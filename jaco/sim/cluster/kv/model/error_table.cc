#include "jaco/sim/cluster/kv/model/error_table.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/error.h"

namespace jaco::sim::key_api {
namespace {

using etcd::Error;

struct KnownError {
  Error error;
  int code;  // The value of grpc-status.
  absl::string_view text;
};

constexpr KnownError kKnownErrors[] = {
    // The errors of etcd's package rpctypes.
    {Error::kKeyNotProvided, 3, "etcdserver: key is not provided"},
    {Error::kKeyNotFound, 3, "etcdserver: key not found"},
    {Error::kValueProvided, 3, "etcdserver: value is provided"},
    {Error::kLeaseProvided, 3, "etcdserver: lease is provided"},
    {Error::kTooManyOperations, 3,
     "etcdserver: too many operations in txn request"},
    {Error::kDuplicateKey, 3, "etcdserver: duplicate key given in txn request"},
    {Error::kMemberUrlsInvalid, 3, "etcdserver: given member URLs are invalid"},
    {Error::kRequestTooLarge, 3, "etcdserver: request is too large"},
    {Error::kUserNameEmpty, 3, "etcdserver: user name is empty"},
    {Error::kRoleNameEmpty, 3, "etcdserver: role name is empty"},
    {Error::kAuthenticationFailed, 3,
     "etcdserver: authentication failed, invalid user ID or password"},
    {Error::kInvalidAuthManagement, 3, "etcdserver: invalid auth management"},
    {Error::kAuthRevisionOld, 3, "etcdserver: revision of auth store is old"},
    {Error::kPermissionNotGiven, 3, "etcdserver: permission not given"},
    {Error::kDowngradeVersionFormat, 3,
     "etcdserver: wrong downgrade target version format"},
    {Error::kDowngradeVersionInvalid, 3,
     "etcdserver: invalid downgrade target version"},
    {Error::kSortOptionInvalid, 3, "etcdserver: invalid sort option"},
    {Error::kClientApiVersionInvalid, 3,
     "etcdserver: invalid client api version"},
    {Error::kLeaseNotFound, 5, "etcdserver: requested lease not found"},
    {Error::kMemberNotFound, 5, "etcdserver: member not found"},
    {Error::kPermissionDenied, 7, "etcdserver: permission denied"},
    {Error::kNoSpace, 8, "etcdserver: mvcc: database space exceeded"},
    {Error::kTooManyRequests, 8, "etcdserver: too many requests"},
    {Error::kLeaseExists, 9, "etcdserver: lease already exists"},
    {Error::kMemberIdExists, 9, "etcdserver: member ID already exist"},
    {Error::kPeerUrlsExist, 9, "etcdserver: Peer URLs already exists"},
    {Error::kNotEnoughStartedMembers, 9,
     "etcdserver: re-configuration failed due to not enough started members"},
    {Error::kNotALearner, 9, "etcdserver: can only promote a learner member"},
    {Error::kLearnerNotReady, 9,
     "etcdserver: can only promote a learner member which is in sync with "
     "leader"},
    {Error::kTooManyLearners, 9,
     "etcdserver: too many learner members in cluster"},
    {Error::kNotLeader, 9, "etcdserver: not leader"},
    {Error::kBadLeaderTransferee, 9, "etcdserver: bad leader transferee"},
    {Error::kRootUserMissing, 9, "etcdserver: root user does not exist"},
    {Error::kRootRoleMissing, 9,
     "etcdserver: root user does not have root role"},
    {Error::kUserExists, 9, "etcdserver: user name already exists"},
    {Error::kUserNotFound, 9, "etcdserver: user name not found"},
    {Error::kRoleExists, 9, "etcdserver: role name already exists"},
    {Error::kRoleNotFound, 9, "etcdserver: role name not found"},
    {Error::kRoleNotGranted, 9, "etcdserver: role is not granted to the user"},
    {Error::kPermissionNotGranted, 9,
     "etcdserver: permission is not granted to the role"},
    {Error::kAuthNotEnabled, 9, "etcdserver: authentication is not enabled"},
    {Error::kDowngradeInProgress, 9,
     "etcdserver: cluster has a downgrade job in progress"},
    {Error::kNoDowngrade, 9, "etcdserver: no inflight downgrade job"},
    {Error::kClusterIdMismatch, 9, "etcdserver: cluster ID mismatch"},
    {Error::kClusterVersionUnavailable, 9,
     "etcdserver: cluster version not found during downgrade"},
    {Error::kNotCapable, 9, "etcdserver: not capable"},
    {Error::kNotSupportedForLearner, 9,
     "etcdserver: rpc not supported for learner"},
    {Error::kCompacted, 11,
     "etcdserver: mvcc: required revision has been compacted"},
    {Error::kFutureRevision, 11,
     "etcdserver: mvcc: required revision is a future revision"},
    {Error::kLeaseTtlTooLarge, 11, "etcdserver: too large lease TTL"},
    {Error::kNoLeader, 14, "etcdserver: no leader"},
    {Error::kLeaderChanged, 14, "etcdserver: leader changed"},
    {Error::kStopped, 14, "etcdserver: server stopped"},
    {Error::kTimeout, 14, "etcdserver: request timed out"},
    {Error::kTimeoutLeaderFailure, 14,
     "etcdserver: request timed out, possibly due to previous leader failure"},
    {Error::kTimeoutConnectionLost, 14,
     "etcdserver: request timed out, possibly due to connection lost"},
    {Error::kTimeoutAppliedIndex, 14,
     "etcdserver: request timed out, waiting for the applied index took too "
     "long"},
    {Error::kUnhealthyCluster, 14, "etcdserver: unhealthy cluster"},
    {Error::kCorrupt, 15, "etcdserver: corrupt cluster"},
    {Error::kInvalidAuthToken, 16, "etcdserver: invalid auth token"},
    {Error::kWatchCanceled, 1, "etcdserver: watch canceled"},
    {Error::kRequestCanceled, 1, "etcdserver: request canceled"},
    {Error::kDeadlineExceeded, 4, "etcdserver: context deadline exceeded"},
    // The errors of etcd's Election service.
    {Error::kElectionNoLeader, 2, "election: no leader"},
    {Error::kElectionNotLeader, 2, "election: not leader"},
    {Error::kElectionLeaderMissing, 2, "\"leader\" field must be provided"},
    // The errors that only jaco has.
    {Error::kCompareInvalid, 3, "etcdserver: invalid compare option"},
    {Error::kAnswerTooLarge, 8,
     "etcdserver: answer is too large, read it in parts"},
    {Error::kAnswerDropped, 8,
     "etcdserver: request was applied, but its response does not fit into "
     "memory"},
    {Error::kFollowing, 9,
     "etcdserver: this cluster follows another one and is read-only until "
     "`jaco kv import --switch`"},
};

const KnownError& KnownErrorOf(Error error) {
  const auto* known =
      std::ranges::find(kKnownErrors, error, &KnownError::error);
  JACO_CHECK(known != std::end(kKnownErrors));
  return *known;
}

}  // namespace

absl::string_view ExpectedText(Error error) { return KnownErrorOf(error).text; }

absl::Status ExpectedStatus(Error error) {
  const KnownError& known = KnownErrorOf(error);
  return {static_cast<absl::StatusCode>(known.code), known.text};
}

std::string ErrorProblem(absl::string_view method, const absl::Status& status) {
  if (status.ok()) return "";
  const auto* known =
      std::ranges::find(kKnownErrors, status.message(), &KnownError::text);
  if (known == std::end(kKnownErrors)) {
    return absl::StartsWith(status.message(), "etcdserver")
               ? "etcd has no error with this text"
               : "";
  }
  int code = known->code;
  // The Lock and Election services are clients of the store, and pass its
  // errors on as Unknown. A call that is not admitted keeps its code.
  if (absl::StartsWith(method, "/v3") &&
      (absl::IsUnknown(status) || known->error == Error::kLeaseNotFound ||
       known->error == Error::kKeyNotProvided)) {
    code = static_cast<int>(absl::StatusCode::kUnknown);
  }
  if (status.raw_code() == code) return "";
  return absl::StrCat("the gRPC code is ", status.raw_code(), " instead of ",
                      code);
}

}  // namespace jaco::sim::key_api
