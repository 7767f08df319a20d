// Finds the line in a process's output that explains why the process died.

#ifndef JACO_CMD_SIM_RUNNER_REASON_H_
#define JACO_CMD_SIM_RUNNER_REASON_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns the first sanitizer report as one line, or an empty string if there
// is none. Most sanitizers let the process continue after a report.
std::string SanitizerReportIn(absl::string_view printed);

// Returns the first sanitizer report, or else the failed check, assertion or
// exception that killed the process, without its timestamp and thread ID.
// Returns an empty string if the output has none of these.
std::string CrashReasonIn(absl::string_view printed);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_REASON_H_
