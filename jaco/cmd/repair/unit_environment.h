// Finds the settings of a server whose systemd unit selects them.

#ifndef JACO_CMD_REPAIR_UNIT_ENVIRONMENT_H_
#define JACO_CMD_REPAIR_UNIT_ENVIRONMENT_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

using ReadVariable = std::function<std::optional<std::string>(const char*)>;

// Returns `environment`, completed by the JACO_CONFIG and JACO_DATA_DIR of
// jacod.service. Returns it unchanged if the user has chosen the settings, by
// JACO_CONFIG or as `has_config_flag` says, or if systemd has no such unit.
ReadVariable WithUnitVariables(ReadVariable environment, bool has_config_flag);

// Returns the variables in the output of `systemctl show`, including those in
// the environment files that it names. `read_file` returns the text of one.
std::map<std::string, std::string> VariablesOfUnit(
    absl::string_view shown,
    absl::FunctionRef<std::string(const std::string& path)> read_file);

}  // namespace jaco::cmd

#endif  // JACO_CMD_REPAIR_UNIT_ENVIRONMENT_H_
