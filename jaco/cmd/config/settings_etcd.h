// The rows of the settings table for the etcd API.

#ifndef JACO_CMD_CONFIG_SETTINGS_ETCD_H_
#define JACO_CMD_CONFIG_SETTINGS_ETCD_H_

#include "absl/types/span.h"
#include "jaco/cmd/config/settings.h"

namespace jaco::cmd {

absl::Span<const Setting> EtcdSettings();

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_SETTINGS_ETCD_H_
