// The settings by which servers follow etcd's membership rules.

#ifndef JACO_APP_CONFIG_SETTINGS_ETCD_PEERS_H_
#define JACO_APP_CONFIG_SETTINGS_ETCD_PEERS_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

absl::Span<const Setting> EtcdPeerSettings();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_ETCD_PEERS_H_
