#include "jaco/kv/etcd/server_error.h"

#include <optional>

#include "absl/status/status.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"

namespace jaco::server {
namespace {

using etcd::Error;

std::optional<Error> ErrorFor(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNoLeader:
    case ErrorCode::kQuorumLost:
      return Error::kNoLeader;
    case ErrorCode::kTimeout:
      return Error::kTimeout;
    case ErrorCode::kRateLimited:
      return Error::kTooManyRequests;
    case ErrorCode::kClusterUninitialized:
    case ErrorCode::kNotAMember:
      return Error::kStopped;
    case ErrorCode::kNodeNotFound:
      return Error::kMemberNotFound;
    case ErrorCode::kNodeAlreadyMember:
      return Error::kPeerUrlsExist;
    case ErrorCode::kPermissionDenied:
      return Error::kPermissionDenied;
    default:
      return std::nullopt;
  }
}

}  // namespace

absl::Status EtcdErrorOf(const absl::Status& status) {
  if (status.ok() || etcd::ErrorOf(status).has_value()) return status;
  const auto error = ErrorFor(CodeOf(status));
  return error.has_value() ? etcd::MakeError(*error, status)
                           : absl::Status(status.code(), status.message());
}

}  // namespace jaco::server
