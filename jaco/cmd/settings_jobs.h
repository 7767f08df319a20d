#ifndef JACO_CMD_SETTINGS_JOBS_H_
#define JACO_CMD_SETTINGS_JOBS_H_

#include <string>

#include "absl/types/span.h"
#include "jaco/cmd/config.h"
#include "jaco/cmd/settings.h"

namespace jaco::cmd {

// The rows of Settings() that are about agents and jobs.
absl::Span<const Setting> JobSettings();

// The setting agent_dir, or its default.
std::string AgentDirectoryOf(const Config& config);

// A settings file with all of `config` that an agent goes by. The text may hold
// the agent's token, and has no secret of the server.
std::string AgentSettingsText(const Config& config);

}  // namespace jaco::cmd

#endif  // JACO_CMD_SETTINGS_JOBS_H_
