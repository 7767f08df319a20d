#include "jaco/cli/call_status.h"

#include <string>

#include "absl/strings/cord.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

// The status payload that marks a call that reached no server.
constexpr absl::string_view kUnreachable = "jaco/unreachable";

}  // namespace

absl::Status StatusOf(const CliSession::Outcome& outcome) {
  absl::Status status = StatusOf(*outcome.error);
  if (outcome.unreachable) status.SetPayload(kUnreachable, absl::Cord());
  return status;
}

bool MayPass(const absl::Status& status, bool has_answered) {
  if (status.GetPayload(kUnreachable).has_value()) return has_answered;
  const ErrorCode code = CodeOf(status);
  return code == ErrorCode::kNoLeader || code == ErrorCode::kQuorumLost ||
         code == ErrorCode::kTimeout || code == ErrorCode::kRateLimited;
}

absl::Status StatusOf(const net::ApiError& error) {
  const auto code = ErrorCodeFromName(error.code);
  return code.has_value() ? MakeError(*code, error.message)
                          : absl::UnknownError(error.message);
}

int Fail(CliSession& session, const absl::Status& status) {
  if (!absl::IsUnknown(status)) return session.Fail(status);
  return session.Fail(net::ApiError{"", std::string(status.message())});
}

}  // namespace jaco::cmd
