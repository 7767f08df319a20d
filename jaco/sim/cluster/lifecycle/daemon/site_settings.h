#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SITE_SETTINGS_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SITE_SETTINGS_H_

#include <string>

#include "jaco/app/app.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"

namespace jaco::sim {

// Writes the configuration file of a drill's server, and returns what jacod
// makes of it.
app::Settings LoadSiteSettings(const ServerSetup& setup,
                               const std::string& name,
                               const std::string& host);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SITE_SETTINGS_H_
