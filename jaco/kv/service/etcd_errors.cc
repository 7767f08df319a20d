#include "jaco/kv/service/etcd_errors.h"

#include <optional>

#include "absl/status/status.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"

namespace jaco::server {
namespace {

using etcd::Error;

// Returns the etcd error that corresponds to `status`, if any. The switch has
// no default, so the compiler reports any new ErrorCode that is missing here.
std::optional<Error> CounterpartOf(const absl::Status& status) {
  switch (CodeOf(status)) {
    case ErrorCode::kTimeout:
      return Error::kTimeout;
    // The write may still take effect once disk space is freed, so this must
    // not be kNoSpace or any other RESOURCE_EXHAUSTED error.
    case ErrorCode::kDiskFull:
      return Error::kUnhealthyCluster;
    case ErrorCode::kClusterUninitialized:
    case ErrorCode::kNotAMember:
      return Error::kStopped;

    // These codes guarantee that nothing was written.
    case ErrorCode::kNoLeader:
    case ErrorCode::kQuorumLost:
      return Error::kNoLeader;
    case ErrorCode::kRateLimited:
      return Error::kTooManyRequests;
    case ErrorCode::kTooLarge:
      return Error::kRequestTooLarge;
    case ErrorCode::kConfigMismatch:
      return Error::kNotCapable;
    case ErrorCode::kNodeNotFound:
      return Error::kMemberNotFound;
    case ErrorCode::kNodeAlreadyMember:
      return Error::kPeerUrlsExist;
    case ErrorCode::kPermissionDenied:
      // A status without an attached code comes from the server's file system,
      // and says nothing about the client's permissions.
      if (status == absl::PermissionDeniedError(status.message())) break;
      return Error::kPermissionDenied;

    case ErrorCode::kClusterAlreadyInitialized:
    case ErrorCode::kTokenInvalid:
    case ErrorCode::kTokenRevoked:
    case ErrorCode::kTokenExists:
    case ErrorCode::kTokenNotFound:
    case ErrorCode::kJoinTokenInvalid:
    case ErrorCode::kJoinTokenExpired:
    case ErrorCode::kJoinTokenConsumed:
    case ErrorCode::kPeerUnreachable:
    case ErrorCode::kPeerUntrusted:
    case ErrorCode::kValidationFailed:
    case ErrorCode::kParseFailed:
    case ErrorCode::kNotFound:
    case ErrorCode::kDataLoss:
    case ErrorCode::kConflict:
    case ErrorCode::kInternal:
      break;
  }
  return std::nullopt;
}

}  // namespace

absl::Status EtcdErrorOf(const absl::Status& status) {
  if (status.ok() || etcd::ErrorOf(status).has_value()) return status;
  // An etcd error forwarded from the leader keeps its message, but its code is
  // replaced by the closest jaco ErrorCode. Use the message to recover the
  // original error.
  if (const auto error = FindEtcdError(status.message())) {
    return etcd::MakeError(*error);
  }
  const std::optional<Error> error = CounterpartOf(status);
  return error.has_value() ? etcd::MakeError(*error, status)
                           : absl::Status(status.code(), status.message());
}

absl::Status EtcdErrorOrStopped(const absl::Status& status) {
  absl::Status converted = EtcdErrorOf(status);
  if (converted.ok() || etcd::ErrorOf(converted).has_value()) return converted;
  return etcd::MakeError(Error::kStopped, status);
}

std::optional<Error> FindEtcdError(absl::string_view text) {
  const int last = static_cast<int>(Error::kElectionLeaderMissing);
  for (int i = 0; i <= last; ++i) {
    const auto error = static_cast<Error>(i);
    if (etcd::ErrorText(error) == text) return error;
  }
  return std::nullopt;
}

}  // namespace jaco::server
