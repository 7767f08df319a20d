#ifndef JACO_APP_CONFIG_CONFIG_CONFLICTS_H_
#define JACO_APP_CONFIG_CONFIG_CONFLICTS_H_

#include "absl/status/status.h"
#include "jaco/app/config/config.h"

namespace jaco::cmd {

// Checks for settings that are valid individually but conflict with each other.
// Returns validation_failed with their names. Adds warnings to `config` for
// settings that have less effect than they appear to.
absl::Status CheckSettingConflicts(Config* config);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_CONFIG_CONFLICTS_H_
