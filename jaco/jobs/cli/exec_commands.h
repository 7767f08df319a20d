// Implements `jaco alloc exec` and `jaco job action`.

#ifndef JACO_JOBS_CLI_EXEC_COMMANDS_H_
#define JACO_JOBS_CLI_EXEC_COMMANDS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_line.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/net/http/websocket_client.h"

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
  std::vector<std::string>
      variables;  // NAME=VALUE, or the NAME of a local one.
  std::string user, directory;
  bool detach = false;
  // If true, a command that cannot start gives the exit code 126 or 127.
  bool exits_like_docker = false;
  // Replaces the error for a task that runs in no matching allocation.
  std::string not_running;
  // Completes the error "choose a task".
  std::string how_to_choose = "with --task or --group";
};

struct RunningTask {
  cmd::Json allocation;
  std::string name;
};

// Returns the task that `options` select, in all matching allocations in which
// it is running. Returns none after printing an error.
std::vector<RunningTask> FindRunningTasks(JobClient& client,
                                          const cmd::Json& job,
                                          const ExecOptions& options);

// Opens an exec session. `query` has further parameters, each after an "&".
// Returns null after printing an error.
std::unique_ptr<net::WebSocketClient> OpenExecSession(JobClient& client,
                                                      const RunningTask& task,
                                                      const std::string& query);

// Runs the command in the first matching allocation in which the task is
// running. Returns the exit code.
int ExecInJob(JobClient& client, const cmd::Json& job,
              const ExecOptions& options);

// Returns a shell's exit code for the reason why a command did not start.
int ExitCodeOfStartFailure(const std::string& message);

// Adds the flags for the terminal and for standard input.
cmd::Command WithStreamFlags(cmd::Command command, ExecOptions* options);

// Adds the flags for the user, the variables, the directory and detaching.
cmd::Command WithProcessFlags(cmd::Command command, ExecOptions* options);

// Requires the groups "alloc" and "job".
void AddExecCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_EXEC_COMMANDS_H_
