// The settings that place a server in a region and a zone.

#ifndef JACO_JACO_APP_CONFIG_SETTINGS_REGIONS_H_
#define JACO_JACO_APP_CONFIG_SETTINGS_REGIONS_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

absl::Span<const Setting> RegionSettings();

}  // namespace jaco::cmd

#endif  // JACO_JACO_APP_CONFIG_SETTINGS_REGIONS_H_
