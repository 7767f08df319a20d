// Prints the logs of a stack's services.

#ifndef JACO_COMPOSE_CLI_STACK_LOGS_H_
#define JACO_COMPOSE_CLI_STACK_LOGS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_line.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct StackLogOptions {
  std::string stack;
  std::set<std::string> services;  // Empty selects all services.
  bool follow = false;
  // If set, only this many of each replica's existing lines are printed.
  std::optional<uint64_t> tail;
  std::optional<absl::Time> since;
  bool prefix = true;
  bool color = true;  // Takes effect only at a terminal.
  bool timestamps = false;
  // With `follow`, is called a few times per second with the stack's
  // allocations. Once it returns true, the remaining output is printed and the
  // logs end.
  std::function<bool(const cmd::Json& allocations)> should_stop;
};

// Prints the logs in Compose's format. Installs no signal handler. Returns the
// exit code.
int PrintStackLogs(jobs::cli::JobClient& client,
                   const StackLogOptions& options);

// Adds the commands `logs` and `compose logs`.
void AddStackLogCommands(cmd::CommandLine& line);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_STACK_LOGS_H_
