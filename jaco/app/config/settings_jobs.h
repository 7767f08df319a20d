#ifndef JACO_APP_CONFIG_SETTINGS_JOBS_H_
#define JACO_APP_CONFIG_SETTINGS_JOBS_H_

#include <string>

#include "absl/types/span.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns the rows of Settings() that concern agents and jobs.
absl::Span<const Setting> JobSettings();

// Returns the agent_dir setting, or its default.
std::string AgentDirectoryOf(const Config& config);
// Returns the agent_volume_dir setting, or its default.
std::string VolumeDirectoryOf(const Config& config);

// Returns a configuration file with the parts of `config` that an agent uses.
// The text may contain the agent's token, but contains none of the server's
// secrets.
std::string AgentSettingsText(const Config& config);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_JOBS_H_
