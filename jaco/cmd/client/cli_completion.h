#ifndef JACO_CMD_CLIENT_CLI_COMPLETION_H_
#define JACO_CMD_CLIENT_CLI_COMPLETION_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/cli/command_parser.h"

namespace jaco::cmd {

// A script that makes `shell` ("bash", "zsh" or "fish") complete the commands
// and options of `program`.
std::string CompletionScript(const CommandParser& program,
                             absl::string_view shell);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_CLI_COMPLETION_H_
