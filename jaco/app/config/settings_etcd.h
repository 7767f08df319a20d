// The rows of the settings table for the etcd API.

#ifndef JACO_APP_CONFIG_SETTINGS_ETCD_H_
#define JACO_APP_CONFIG_SETTINGS_ETCD_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

absl::Span<const Setting> EtcdSettings();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_ETCD_H_
