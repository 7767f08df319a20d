#ifndef JACO_APP_CONFIG_SETTINGS_OPS_H_
#define JACO_APP_CONFIG_SETTINGS_OPS_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns the settings of scheduled backups and of the web UI's certificate.
absl::Span<const Setting> OpsSettings();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_OPS_H_
