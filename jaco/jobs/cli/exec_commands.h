// Implements `jaco alloc exec` and `jaco job action`.

#ifndef JACO_JOBS_CLI_EXEC_COMMANDS_H_
#define JACO_JOBS_CLI_EXEC_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_line.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

inline constexpr char kExecCommandHelp[] =
    "Command and its arguments (default: /bin/sh)";

struct ExecOptions {
  std::string id, group, task, allocation, action;
  std::optional<uint64_t> index;
  std::vector<std::string> command;
  bool of_job = false;
  bool tty = false;
  bool no_tty = false;
  bool interactive = true;
};

// Runs the command in the first matching allocation in which the task is
// running. Returns the exit code.
int ExecInJob(JobClient& client, const cmd::Json& job,
              const ExecOptions& options);

// Adds the flags for the terminal and for standard input.
cmd::Command WithStreamFlags(cmd::Command command, ExecOptions* options);

// Requires the groups "alloc" and "job".
void AddExecCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_EXEC_COMMANDS_H_
