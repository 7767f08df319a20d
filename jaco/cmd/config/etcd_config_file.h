// Parses etcd's configuration file, which is an alternative to its flags.

#ifndef JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_
#define JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/config/etcd_flags.h"

namespace jaco::cmd {

// Returns the flags that are equivalent to `yaml`. Most keys are flag names;
// the TLS keys are nested in sections. Unknown keys are reported as ignored,
// because typical files have many of them. Returns parse_failed or
// validation_failed on error.
absl::StatusOr<EtcdFlags> ParseEtcdConfigFile(absl::string_view yaml);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_
