// The programs of the host by which tasks are isolated.

#ifndef JACO_ENV_POSIX_HOST_TOOL_H_
#define JACO_ENV_POSIX_HOST_TOOL_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::env {

inline constexpr absl::string_view kSystemPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Both calls block, look for the program in kSystemPath, and give it only PATH
// and the variables of WithFetchVariables. kNotFound says that it is not
// installed, and kUnknown has the last words of one that has failed.

// The result is the beginning of its output.
absl::StatusOr<std::string> RunTool(const std::vector<std::string>& arguments);

// Runs `verb` of runc, "run" or "exec", for the container of `bundle`. The
// result is the pid of the process that it has started, which writes to `out`
// and `err` and has become a child of the caller, a subreaper.
absl::StatusOr<pid_t> RunDetached(const std::string& bundle,
                                  const std::string& verb,
                                  const std::vector<std::string>& command,
                                  int out, int err);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_HOST_TOOL_H_
