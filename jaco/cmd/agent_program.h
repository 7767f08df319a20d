#ifndef JACO_CMD_AGENT_PROGRAM_H_
#define JACO_CMD_AGENT_PROGRAM_H_

#include "absl/status/status.h"
#include "jaco/cmd/config.h"

namespace jaco::cmd {

// Reads the token and the authority that the settings name, and changes
// nothing. validation_failed, naming the setting; and the errors of files.
absl::Status CheckAgentFiles(const Config& config);

// Runs `jacod --agent` until SIGTERM or SIGINT (OK) or until it cannot go on
// (the reason). Its tasks run on. With `agent: false` it returns at once. Once
// a process.
absl::Status RunAgent(Config config, EnvironmentReader environment);

}  // namespace jaco::cmd

#endif  // JACO_CMD_AGENT_PROGRAM_H_
