// Generates help and documentation from the table of settings.

#ifndef JACO_CMD_CONFIG_SETTINGS_TEXT_H_
#define JACO_CMD_CONFIG_SETTINGS_TEXT_H_

#include <string>

#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns the first sentence of the setting's help without Markdown, followed
// by its environment variable.
std::string FlagHelp(const Setting& setting);

// Returns the contents of packaging/jacod.yaml: every setting with its help,
// commented out.
std::string ExampleFile();

// Returns the table for docs/manual/reference/settings.md, including its
// header.
std::string ManualTable();

// Returns the table for docs/manual/reference/nomad-agent-keys.md, including
// its header.
std::string NomadKeysManualTable();

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_SETTINGS_TEXT_H_
