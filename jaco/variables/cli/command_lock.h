// `jaco var lock`: holds the lock of a variable while a command runs.

#ifndef JACO_VARIABLES_CLI_COMMAND_LOCK_H_
#define JACO_VARIABLES_CLI_COMMAND_LOCK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/cli/cli_session.h"

namespace jaco::cmd {

// Returns "/v1/var/PATH" with `query` and the namespace, unless they are empty.
std::string VariableTarget(const std::string& name_space,
                           const std::string& path,
                           absl::string_view query = "");

struct VariableLockOptions {
  uint64_t ttl_seconds = 15;
  uint64_t delay_seconds = 15;
  std::vector<std::string> command;
};

// Waits for the lock and runs the command. Returns the command's exit code, or
// 1 if the lock was lost. In that case the command is stopped before another
// client can acquire the lock.
int HoldVariable(CliSession& session, const std::string& name_space,
                 const std::string& path, const VariableLockOptions& options);

}  // namespace jaco::cmd

#endif  // JACO_VARIABLES_CLI_COMMAND_LOCK_H_
