// Writes the text of `jaco --help`, which groups the commands by task.

#ifndef JACO_CMD_CLIENT_CLI_HELP_H_
#define JACO_CMD_CLIENT_CLI_HELP_H_

#include <string>

#include "jaco/cli/command_parser.h"

namespace jaco::cmd {

// The heading of the commands that cli_help.cc assigns to no group.
inline constexpr char kUngroupedHeading[] = "Other commands:";

// Returns the help of the top-level `program`.
std::string ProgramHelp(const CommandParser& program);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_CLI_HELP_H_
