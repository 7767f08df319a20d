// `jaco var lock`: holds the lock of a variable while a command runs.

#ifndef JACO_RESOURCES_VARIABLE_COMMAND_LOCK_H_
#define JACO_RESOURCES_VARIABLE_COMMAND_LOCK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/cmd/cli_session.h"

namespace jaco::cmd {

// "/v1/var/PATH".
std::string VariableTarget(const std::string& path);

struct VariableLockOptions {
  uint64_t ttl_seconds = 15;
  uint64_t delay_seconds = 15;
  std::vector<std::string> command;
};

// Waits for the lock. The exit code is the command's, or 1 when the lock was
// lost: the command is ended then, before another one can have it.
int HoldVariable(CliSession& session, const std::string& path,
                 const VariableLockOptions& options);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_VARIABLE_COMMAND_LOCK_H_
