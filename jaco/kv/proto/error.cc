#include "jaco/kv/proto/error.h"

#include <cstddef>
#include <iterator>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"

namespace jaco::etcd {
namespace {

constexpr absl::string_view kPayloadUrl = "jaco/etcd_error";

struct ErrorRow {
  Error error;
  absl::StatusCode code;
  absl::string_view text;
};

// In the same order as the enum.
constexpr ErrorRow kErrors[] = {
    {Error::kKeyNotProvided, absl::StatusCode::kInvalidArgument,
     "etcdserver: key is not provided"},
    {Error::kKeyNotFound, absl::StatusCode::kInvalidArgument,
     "etcdserver: key not found"},
    {Error::kValueProvided, absl::StatusCode::kInvalidArgument,
     "etcdserver: value is provided"},
    {Error::kLeaseProvided, absl::StatusCode::kInvalidArgument,
     "etcdserver: lease is provided"},
    {Error::kTooManyOperations, absl::StatusCode::kInvalidArgument,
     "etcdserver: too many operations in txn request"},
    {Error::kDuplicateKey, absl::StatusCode::kInvalidArgument,
     "etcdserver: duplicate key given in txn request"},
    {Error::kMemberUrlsInvalid, absl::StatusCode::kInvalidArgument,
     "etcdserver: given member URLs are invalid"},
    {Error::kRequestTooLarge, absl::StatusCode::kInvalidArgument,
     "etcdserver: request is too large"},
    {Error::kUserNameEmpty, absl::StatusCode::kInvalidArgument,
     "etcdserver: user name is empty"},
    {Error::kRoleNameEmpty, absl::StatusCode::kInvalidArgument,
     "etcdserver: role name is empty"},
    {Error::kAuthenticationFailed, absl::StatusCode::kInvalidArgument,
     "etcdserver: authentication failed, invalid user ID or password"},
    {Error::kInvalidAuthManagement, absl::StatusCode::kInvalidArgument,
     "etcdserver: invalid auth management"},
    {Error::kAuthRevisionOld, absl::StatusCode::kInvalidArgument,
     "etcdserver: revision of auth store is old"},
    {Error::kPermissionNotGiven, absl::StatusCode::kInvalidArgument,
     "etcdserver: permission not given"},
    {Error::kDowngradeVersionFormat, absl::StatusCode::kInvalidArgument,
     "etcdserver: wrong downgrade target version format"},
    {Error::kDowngradeVersionInvalid, absl::StatusCode::kInvalidArgument,
     "etcdserver: invalid downgrade target version"},
    {Error::kSortOptionInvalid, absl::StatusCode::kInvalidArgument,
     "etcdserver: invalid sort option"},
    {Error::kClientApiVersionInvalid, absl::StatusCode::kInvalidArgument,
     "etcdserver: invalid client api version"},
    {Error::kCompareInvalid, absl::StatusCode::kInvalidArgument,
     "etcdserver: invalid compare option"},
    {Error::kLeaseNotFound, absl::StatusCode::kNotFound,
     "etcdserver: requested lease not found"},
    {Error::kMemberNotFound, absl::StatusCode::kNotFound,
     "etcdserver: member not found"},
    {Error::kPermissionDenied, absl::StatusCode::kPermissionDenied,
     "etcdserver: permission denied"},
    {Error::kNoSpace, absl::StatusCode::kResourceExhausted,
     "etcdserver: mvcc: database space exceeded"},
    {Error::kTooManyRequests, absl::StatusCode::kResourceExhausted,
     "etcdserver: too many requests"},
    {Error::kAnswerTooLarge, absl::StatusCode::kResourceExhausted,
     "etcdserver: answer is too large, read it in parts"},
    {Error::kAnswerDropped, absl::StatusCode::kResourceExhausted,
     "etcdserver: request was applied, but its response does not fit into "
     "memory"},
    {Error::kLeaseExists, absl::StatusCode::kFailedPrecondition,
     "etcdserver: lease already exists"},
    {Error::kMemberIdExists, absl::StatusCode::kFailedPrecondition,
     "etcdserver: member ID already exist"},
    {Error::kPeerUrlsExist, absl::StatusCode::kFailedPrecondition,
     "etcdserver: Peer URLs already exists"},
    {Error::kNotEnoughStartedMembers, absl::StatusCode::kFailedPrecondition,
     "etcdserver: re-configuration failed due to not enough started members"},
    {Error::kNotALearner, absl::StatusCode::kFailedPrecondition,
     "etcdserver: can only promote a learner member"},
    {Error::kLearnerNotReady, absl::StatusCode::kFailedPrecondition,
     "etcdserver: can only promote a learner member which is in sync with "
     "leader"},
    {Error::kTooManyLearners, absl::StatusCode::kFailedPrecondition,
     "etcdserver: too many learner members in cluster"},
    {Error::kNotLeader, absl::StatusCode::kFailedPrecondition,
     "etcdserver: not leader"},
    {Error::kBadLeaderTransferee, absl::StatusCode::kFailedPrecondition,
     "etcdserver: bad leader transferee"},
    {Error::kRootUserMissing, absl::StatusCode::kFailedPrecondition,
     "etcdserver: root user does not exist"},
    {Error::kRootRoleMissing, absl::StatusCode::kFailedPrecondition,
     "etcdserver: root user does not have root role"},
    {Error::kUserExists, absl::StatusCode::kFailedPrecondition,
     "etcdserver: user name already exists"},
    {Error::kUserNotFound, absl::StatusCode::kFailedPrecondition,
     "etcdserver: user name not found"},
    {Error::kRoleExists, absl::StatusCode::kFailedPrecondition,
     "etcdserver: role name already exists"},
    {Error::kRoleNotFound, absl::StatusCode::kFailedPrecondition,
     "etcdserver: role name not found"},
    {Error::kRoleNotGranted, absl::StatusCode::kFailedPrecondition,
     "etcdserver: role is not granted to the user"},
    {Error::kPermissionNotGranted, absl::StatusCode::kFailedPrecondition,
     "etcdserver: permission is not granted to the role"},
    {Error::kAuthNotEnabled, absl::StatusCode::kFailedPrecondition,
     "etcdserver: authentication is not enabled"},
    {Error::kDowngradeInProgress, absl::StatusCode::kFailedPrecondition,
     "etcdserver: cluster has a downgrade job in progress"},
    {Error::kNoDowngrade, absl::StatusCode::kFailedPrecondition,
     "etcdserver: no inflight downgrade job"},
    {Error::kClusterIdMismatch, absl::StatusCode::kFailedPrecondition,
     "etcdserver: cluster ID mismatch"},
    {Error::kClusterVersionUnavailable, absl::StatusCode::kFailedPrecondition,
     "etcdserver: cluster version not found during downgrade"},
    {Error::kNotCapable, absl::StatusCode::kFailedPrecondition,
     "etcdserver: not capable"},
    {Error::kNotSupportedForLearner, absl::StatusCode::kFailedPrecondition,
     "etcdserver: rpc not supported for learner"},
    {Error::kFollowing, absl::StatusCode::kFailedPrecondition,
     "etcdserver: this cluster follows another one and is read-only until "
     "`jaco kv import --switch`"},
    {Error::kCompacted, absl::StatusCode::kOutOfRange,
     "etcdserver: mvcc: required revision has been compacted"},
    {Error::kFutureRevision, absl::StatusCode::kOutOfRange,
     "etcdserver: mvcc: required revision is a future revision"},
    {Error::kLeaseTtlTooLarge, absl::StatusCode::kOutOfRange,
     "etcdserver: too large lease TTL"},
    {Error::kNoLeader, absl::StatusCode::kUnavailable, "etcdserver: no leader"},
    {Error::kLeaderChanged, absl::StatusCode::kUnavailable,
     "etcdserver: leader changed"},
    {Error::kStopped, absl::StatusCode::kUnavailable,
     "etcdserver: server stopped"},
    {Error::kTimeout, absl::StatusCode::kUnavailable,
     "etcdserver: request timed out"},
    {Error::kTimeoutLeaderFailure, absl::StatusCode::kUnavailable,
     "etcdserver: request timed out, possibly due to previous leader failure"},
    {Error::kTimeoutConnectionLost, absl::StatusCode::kUnavailable,
     "etcdserver: request timed out, possibly due to connection lost"},
    {Error::kTimeoutAppliedIndex, absl::StatusCode::kUnavailable,
     "etcdserver: request timed out, waiting for the applied index took too "
     "long"},
    {Error::kUnhealthyCluster, absl::StatusCode::kUnavailable,
     "etcdserver: unhealthy cluster"},
    {Error::kCorrupt, absl::StatusCode::kDataLoss,
     "etcdserver: corrupt cluster"},
    {Error::kInvalidAuthToken, absl::StatusCode::kUnauthenticated,
     "etcdserver: invalid auth token"},
    {Error::kWatchCanceled, absl::StatusCode::kCancelled,
     "etcdserver: watch canceled"},
    {Error::kRequestCanceled, absl::StatusCode::kCancelled,
     "etcdserver: request canceled"},
    {Error::kDeadlineExceeded, absl::StatusCode::kDeadlineExceeded,
     "etcdserver: context deadline exceeded"},
    {Error::kElectionNoLeader, absl::StatusCode::kUnknown,
     "election: no leader"},
    {Error::kElectionNotLeader, absl::StatusCode::kUnknown,
     "election: not leader"},
    {Error::kElectionLeaderMissing, absl::StatusCode::kUnknown,
     "\"leader\" field must be provided"},
};

constexpr bool InOrder() {
  for (size_t i = 0; i < std::size(kErrors); ++i) {
    if (static_cast<size_t>(kErrors[i].error) != i) return false;
  }
  return true;
}
static_assert(InOrder());
static_assert(kErrors[std::size(kErrors) - 1].error ==
              Error::kElectionLeaderMissing);

const ErrorRow& RowOf(Error error) {
  const auto place = static_cast<size_t>(error);
  JACO_CHECK(place < std::size(kErrors));
  return kErrors[place];
}

}  // namespace

absl::string_view ErrorText(Error error) { return RowOf(error).text; }

absl::StatusCode ErrorStatusCode(Error error) { return RowOf(error).code; }

absl::Status MakeError(Error error) {
  const ErrorRow& row = RowOf(error);
  absl::Status status(row.code, row.text);
  // clang 19 cannot link Debian's constructor of a Cord from a temporary
  // string.
  const std::string payload = absl::StrCat(static_cast<int>(error));
  status.SetPayload(kPayloadUrl, absl::Cord(payload));
  return status;
}

std::optional<Error> ErrorOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kPayloadUrl);
  size_t place = 0;
  if (!payload || !absl::SimpleAtoi(std::string(*payload), &place) ||
      place >= std::size(kErrors)) {
    return std::nullopt;
  }
  return kErrors[place].error;
}

}  // namespace jaco::etcd
