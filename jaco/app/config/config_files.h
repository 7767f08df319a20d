// Reads the files that --config names, and tells jacod's YAML from Nomad's
// agent files.

#ifndef JACO_APP_CONFIG_CONFIG_FILES_H_
#define JACO_APP_CONFIG_CONFIG_FILES_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "jaco/app/config/config_host.h"
#include "jaco/app/config/nomad/nomad_entries.h"

namespace jaco::cmd {

struct ConfigFiles {
  std::optional<ConfigFile> yaml;
  std::vector<ConfigFile> nomad;  // In the order in which they are merged.
};

// Reads files and directories. Of a directory, it reads jacod.yaml and the
// files that Nomad would read. Only the file at the default path may be
// missing. Fails with not_found, too_large, validation_failed for a second YAML
// file, or an error of `host`.
absl::StatusOr<ConfigFiles> ReadConfigFiles(absl::Span<const std::string> paths,
                                            const ConfigHost& host);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_CONFIG_FILES_H_
