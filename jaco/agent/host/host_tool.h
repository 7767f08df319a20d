// Runs the host programs that are used to isolate tasks.

#ifndef JACO_AGENT_HOST_HOST_TOOL_H_
#define JACO_AGENT_HOST_HOST_TOOL_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

inline constexpr absl::string_view kSystemPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Both functions block. They look up the program in kSystemPath and pass it
// only PATH and the variables of WithFetchVariables. They return kNotFound if
// it is not installed, and kUnknown with its last error message if it fails.

// Runs a program and returns the beginning of its output.
absl::StatusOr<std::string> RunTool(const std::vector<std::string>& arguments);

// Runs the runc command `verb`, "run" or "exec", for the container in `bundle`.
// Returns the pid of the started process. `streams` are its standard input,
// output and error, with -1 for /dev/null. The caller must be a subreaper and
// becomes the parent of that process.
absl::StatusOr<pid_t> RunDetached(const std::string& bundle,
                                  const std::string& verb,
                                  const std::vector<std::string>& command,
                                  const std::vector<int>& streams,
                                  const std::vector<std::string>& options = {});

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_HOST_TOOL_H_
