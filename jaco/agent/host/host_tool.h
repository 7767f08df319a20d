// Runs the host's programs for the agent. Each kind of program has its own
// environment, limits and format of errors.

#ifndef JACO_AGENT_HOST_HOST_TOOL_H_
#define JACO_AGENT_HOST_HOST_TOOL_H_

#include <sys/resource.h>
#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

inline constexpr absl::string_view kSystemPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Returns the path of a program, or an empty string if none of the directories
// in `path` has it.
std::string FindTool(absl::string_view name,
                     absl::string_view path = kSystemPath);

// The next two functions block, without a deadline. They look up the program in
// kSystemPath and pass it only PATH and the variables of WithFetchVariables.
// They return kNotFound if it is not installed, and kUnknown with its last
// error message if it fails.

// Runs a program and returns the beginning of its output. With `watch`, the
// program is killed when that function fails or the calling thread exits.
absl::StatusOr<std::string> RunTool(
    const std::vector<std::string>& arguments,
    const std::function<absl::Status()>& watch = {});

// Runs the runc command `verb`, which is "run", "create" or "exec", for the
// container in `bundle`. Returns the pid of the started process. `streams` are
// its standard input, output and error, with -1 for /dev/null. The caller must
// be a subreaper and becomes the parent of that process.
absl::StatusOr<pid_t> RunDetached(const std::string& bundle,
                                  const std::string& verb,
                                  const std::vector<std::string>& command,
                                  const std::vector<int>& streams,
                                  const std::vector<std::string>& options = {});
// Makes RunDetached start runc in a network namespace, unless `path` is empty.
// Before version 1.2, runc cannot join one from inside a user namespace.
absl::Status SetNetworkOfRunc(const std::string& bundle,
                              const std::string& path);

// A call of ip, nft, a CNI plugin or a similar program.
struct NetworkCommand {
  std::vector<std::string> arguments;
  std::string input = {};
  std::vector<std::string> variables = {};
  absl::string_view path = kSystemPath;
};

// Blocks until the program has exited, and returns its output. Kills it after
// 30 seconds. An error includes what the program printed.
absl::StatusOr<std::string> RunNetworkTool(const NetworkCommand& command);

// A call of a program that may take long and handles untrusted data.
struct ToolCall {
  std::vector<std::string> arguments;  // The first is found in kSystemPath.
  // Secrets belong in the next two fields, because arguments are public.
  std::vector<std::string> variables;
  std::string input;
  int output = -1;  // If set, this file receives the standard output.
  std::string directory = "/";
  // If set, the program runs with this user and group ID and cannot gain
  // privileges. The user need not be able to reach `directory`.
  std::optional<uid_t> user;
  rlim_t file_bytes_max = RLIM_INFINITY;
};

// Blocks until the program exits, and returns up to 1 MiB of its output, or
// kUnknown with its error message. Calls `watch` periodically and at the end.
// If `watch` fails, kills the program and its children and returns that error.
absl::StatusOr<std::string> RunWatchedTool(
    const ToolCall& call, absl::FunctionRef<absl::Status()> watch);

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_HOST_TOOL_H_
