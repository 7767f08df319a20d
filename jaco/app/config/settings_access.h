#ifndef JACO_APP_CONFIG_SETTINGS_ACCESS_H_
#define JACO_APP_CONFIG_SETTINGS_ACCESS_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns the rows of Settings() that widen what tokens may do.
absl::Span<const Setting> AccessSettingRows();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_ACCESS_H_
