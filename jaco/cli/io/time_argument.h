// Parses times and durations given on the command line.

#ifndef JACO_CLI_IO_TIME_ARGUMENT_H_
#define JACO_CLI_IO_TIME_ARGUMENT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jaco::cmd {

// Converts `text` to the API's format, which has no days: 1d12h becomes 24h12h,
// and a date becomes its midnight in UTC. Returns anything else unchanged, for
// the server to validate.
std::string TimeForServer(const std::string& text);

// Returns the expiry time for `text`, which is either a duration from `now`
// (30d, 12h) or a time (2027-01-02, 2027-01-02T15:04:05Z). Returns
// validation_failed for anything else.
absl::StatusOr<absl::Time> ParseExpiryTime(const std::string& text,
                                           absl::Time now);

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_TIME_ARGUMENT_H_
