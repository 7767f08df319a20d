// Parses etcd's configuration file, which is an alternative to its flags.

#ifndef JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_
#define JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/config/etcd_flags.h"

namespace jaco::cmd {

// Returns the flags that are equivalent to `yaml`. Most keys are flag names,
// and some are nested in sections. An unknown key is logged, or is an error in
// a security section. Returns parse_failed on error.
absl::StatusOr<GivenEtcdFlags> ParseEtcdConfigFile(absl::string_view yaml);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_CONFIG_FILE_H_
