// The flags that all commands for the logs of several tasks share.

#ifndef JACO_JOBS_CLI_LOG_FLAGS_H_
#define JACO_JOBS_CLI_LOG_FLAGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/cli/command_line.h"
#include "jaco/jobs/cli/output/log_follower.h"

namespace jaco::jobs::cli {

struct LogFlags {
  std::optional<std::string> tail, since, until;
  bool follow = false;
  bool timestamps = false;
  bool no_prefix = false;
  bool no_color = false;
};

// `follow_help` says when following ends.
cmd::Command WithLogFlags(cmd::Command command, LogFlags* flags,
                          const std::string& follow_help);

// Fails with validation_failed.
absl::StatusOr<LogView> LogViewOf(const LogFlags& flags, absl::Time now);

// Parses a duration before `now`, a time in RFC 3339, or Unix seconds. As in
// Docker, a date or a time without an offset is in `zone`.
std::optional<absl::Time> ParseLogTime(const std::string& text, absl::Time now,
                                       absl::TimeZone zone);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_LOG_FLAGS_H_
