// Converts between Nomad's JSON messages for exec and ExecFrames.

#ifndef JACO_JOBS_EXEC_EXEC_MESSAGES_H_
#define JACO_JOBS_EXEC_EXEC_MESSAGES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/exec/exec_frames.h"

namespace jaco::jobs {

// Returns the frames that a client's message stands for. A heartbeat has none.
// Fails with parse_failed or validation_failed.
absl::StatusOr<std::vector<ExecFrame>> DecodeExecInput(
    absl::string_view message);

// Returns the message for output or an exit, or an empty string for any other
// frame.
std::string EncodeExecOutput(const ExecFrame& frame);

// Parses the `command` parameter, which is a JSON array of strings. Fails with
// validation_failed.
absl::StatusOr<std::vector<std::string>> DecodeExecCommand(
    absl::string_view text);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_EXEC_MESSAGES_H_
