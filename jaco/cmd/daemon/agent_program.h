#ifndef JACO_CMD_DAEMON_AGENT_PROGRAM_H_
#define JACO_CMD_DAEMON_AGENT_PROGRAM_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/app/config/config.h"

namespace jaco::cmd {

// Checks the token and the CA certificate that the settings name, without
// changing anything. Returns validation_failed with the name of the setting, or
// a file system error.
absl::Status CheckAgentFiles(const Config& config);

// Runs `jacod --agent`. Returns OK after SIGTERM or SIGINT, or the error that
// stopped the agent. Tasks keep running in both cases. With `agent: false`, it
// only removes the ingress and the networks that no task uses. Call at most
// once per process. `settings_record` is the result of RecordSettings.
absl::Status RunAgent(Config config, EnvironmentReader environment,
                      const std::string& settings_record);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_AGENT_PROGRAM_H_
