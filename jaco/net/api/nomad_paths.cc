#include "jaco/net/api/nomad_paths.h"

#include <string>

#include "absl/strings/match.h"
#include "jaco/base/error.h"
#include "jaco/net/api/http_error.h"
#include "jaco/net/api/nomad_members.h"

namespace jaco::net {
namespace {

// Returns true for the errors that Nomad reports as "No cluster leader".
bool IsLeaderless(ErrorCode code) {
  return code == ErrorCode::kNoLeader || code == ErrorCode::kQuorumLost ||
         code == ErrorCode::kClusterUninitialized;
}

HttpResponse NomadError(const absl::Status& status, const ClientTraits& asker) {
  if (asker.wants_json) return ErrorResponse(status);
  const ErrorCode code = CodeOf(status);
  if (IsLeaderless(code)) return PlainText(500, "No cluster leader");
  if (absl::StartsWith(status.message(), kNoPathToRegion))
    return PlainText(500, kNoPathToRegion);
  switch (code) {
    case ErrorCode::kValidationFailed:
    case ErrorCode::kParseFailed:
      return PlainText(400, status.message());
    case ErrorCode::kPermissionDenied:
      return PlainText(403, "Permission denied");
    case ErrorCode::kTokenInvalid:
    case ErrorCode::kTokenRevoked:
      return PlainText(
          403, asker.shows_token ? "ACL token not found" : "Permission denied");
    case ErrorCode::kTooLarge:
      return PlainText(413, status.message());
    case ErrorCode::kRateLimited:
      return PlainText(429, status.message());
    default:
      return PlainText(500, status.message());
  }
}

}  // namespace

const PathFamily kNomadPaths = {
    .name = "nomad", .error = NomadError, .wrong_method = "Invalid method"};

HttpResponse PlainText(int status, absl::string_view text) {
  return {.status = status,
          .body = std::string(text),
          .content_type = "text/plain; charset=utf-8"};
}

}  // namespace jaco::net
