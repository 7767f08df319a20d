// Errors of API calls as absl::Status, for commands that retry.

#ifndef JACO_CLI_CALL_STATUS_H_
#define JACO_CLI_CALL_STATUS_H_

#include "absl/status/status.h"
#include "jaco/cli/cli_session.h"

namespace jaco::cmd {

// Converts the error of a failed outcome to a status.
absl::Status StatusOf(const CliSession::Outcome& outcome);
absl::Status StatusOf(const net::ApiError& error);
// Returns true if the error is transient: a server is restarting, an election
// is in progress, or the server is overloaded. An unreachable server counts as
// transient only if `has_answered`; before the first response, a wrong address
// is more likely than a restart.
bool MayPass(const absl::Status& status, bool has_answered);
// Prints a status from StatusOf and returns the exit code.
int Fail(CliSession& session, const absl::Status& status);

}  // namespace jaco::cmd

#endif  // JACO_CLI_CALL_STATUS_H_
