// Runs a host program that may take long and handles untrusted data.

#ifndef JACO_AGENT_HOST_WATCHED_TOOL_H_
#define JACO_AGENT_HOST_WATCHED_TOOL_H_

#include <sys/resource.h>
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace jaco::agent {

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

#endif  // JACO_AGENT_HOST_WATCHED_TOOL_H_
