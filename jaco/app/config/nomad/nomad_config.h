// Translates Nomad's agent files into jacod's settings. See
// docs/internals/decisions/0086-nomad-agent-files.md.

#ifndef JACO_APP_CONFIG_NOMAD_NOMAD_CONFIG_H_
#define JACO_APP_CONFIG_NOMAD_NOMAD_CONFIG_H_

#include <string>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/config_host.h"
#include "jaco/app/config/nomad/nomad_entries.h"

namespace jaco::cmd {

struct NomadOptions {
  // If null, templates get example values, and no file is examined.
  const ConfigHost* host = nullptr;
  // Whether the environment has a bootstrap key, or an agent token.
  bool has_key = false;
  bool has_token = false;
  // If set, receives the treatment of each key, also after a refusal.
  std::string* explanation = nullptr;
};

// Adds the settings and warnings of `files` to `config`, except for settings
// that `config` was already given. Fails with parse_failed or too_large, with
// permission_denied if all users may read a secret, or with validation_failed
// and one line for each refused key.
absl::Status ApplyNomadFiles(absl::Span<const ConfigFile> files,
                             const NomadOptions& options, Config* config);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_NOMAD_CONFIG_H_
