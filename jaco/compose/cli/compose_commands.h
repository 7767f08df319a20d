// Commands for compose deployments, which are jobs generated from compose
// files.

#ifndef JACO_COMPOSE_CLI_COMPOSE_COMMANDS_H_
#define JACO_COMPOSE_CLI_COMPOSE_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_line.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Adds the commands `apply`, `validate`, `status`, `logs`, `rollback` and
// `delete`.
void AddComposeCommands(cmd::CommandLine& line);
// Adds the read-only commands, `status` and `logs`.
void AddComposeViewCommands(cmd::CommandLine& line);
// Adds the command `rollback`.
void AddRollbackCommand(cmd::CommandLine& line);
// Adds the command `exec`.
void AddComposeExecCommand(cmd::CommandLine& line);

// Returns the job with this name if it was generated from a compose file.
// Otherwise prints an error.
std::optional<cmd::Json> FindComposed(jobs::cli::JobClient& client,
                                      const std::string& name);

void TellWarnings(jobs::cli::JobClient& client,
                  const std::vector<std::string>& warnings);

// Returns the `before` of FollowChange, or nullopt after printing an error.
std::optional<cmd::Json> AllocationsBefore(jobs::cli::JobClient& client,
                                           bool wait, const std::string& id);
// With `wait`, follows the evaluation in `answer`. `before` are the allocations
// from before the change. Returns the exit code.
int FollowChange(jobs::cli::JobClient& client, bool wait, const std::string& id,
                 const cmd::Json& answer, const cmd::Json& before);

// Converts a job version, which counts from 0, to a revision, which counts from
// 1.
inline int64_t RevisionOf(const cmd::Json& version) {
  return version.Number() + 1;
}

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_COMPOSE_COMMANDS_H_
