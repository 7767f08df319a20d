#ifndef JACO_APP_CONFIG_SETTINGS_TASKS_H_
#define JACO_APP_CONFIG_SETTINGS_TASKS_H_

#include <string>
#include <vector>

#include "absl/types/span.h"
#include "jaco/app/config/agent_config.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns the rows of Settings() for the storage, networks, secrets and
// privileges that a node offers to tasks.
absl::Span<const Setting> TaskSettings();

// Returns the items of the setting agent_host_volumes.
std::vector<std::string> HostVolumeItems(const AgentConfig& agent);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_TASKS_H_
