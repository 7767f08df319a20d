#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_MODEL_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_MODEL_H_

#include <string>

#include "jaco/sim/cluster/lifecycle/daemon/settings_case.h"

namespace jaco::sim {

// Loads the inputs of `intent` as jacod does. Returns how the outcome differs
// from what the manual promises, or an empty string.
std::string CheckSettings(SettingsCase intent);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_MODEL_H_
