#ifndef JACO_APP_CONFIG_SETTINGS_YAML_H_
#define JACO_APP_CONFIG_SETTINGS_YAML_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Normalizes a configuration file so that it parses as the YAML that the user
// intended. Converts it to UTF-8 with plain line endings and spaces. Quotes
// addresses such as [::]:7000 and *:7000, which YAML would otherwise read as a
// list or an alias.
std::string AsYaml(absl::string_view bytes);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_YAML_H_
