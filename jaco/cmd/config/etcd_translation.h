// Translates etcd's flags to jacod's settings.

#ifndef JACO_CMD_CONFIG_ETCD_TRANSLATION_H_
#define JACO_CMD_CONFIG_ETCD_TRANSLATION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/cmd/config/etcd_flags.h"

namespace jaco::cmd {

// The paths and the Raft port of a jacod that replaces an etcd server. The
// paths are absolute.
struct EtcdServerLayout {
  std::string data_dir;
  std::string socket;
  // The result of ChooseRaftPort.
  uint16_t raft_port = 0;
};

struct EtcdTranslation {
  std::string yaml;              // A configuration file for jacod.
  std::vector<std::string> log;  // Warnings about values that were changed.
};

// Returns the settings that are equivalent to `flags`, or validation_failed
// with the name of the invalid flag.
absl::StatusOr<EtcdTranslation> SettingsOf(const EtcdFlags& flags,
                                           const EtcdServerLayout& layout);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_TRANSLATION_H_
