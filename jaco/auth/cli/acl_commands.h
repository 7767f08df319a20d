// `jaco acl`: policies, and the roles that group them.

#ifndef JACO_AUTH_CLI_ACL_COMMANDS_H_
#define JACO_AUTH_CLI_ACL_COMMANDS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cli/command_line.h"

namespace jaco::cmd {

void AddAclCommands(CommandLine& line);

// Returns validation_failed if a policy or a key role among `roles` does not
// exist. The API accepts such names, as Nomad's does.
absl::Status CheckTokenNames(CliSession& session,
                             const std::vector<std::string>& policies,
                             const std::vector<std::string>& roles);

}  // namespace jaco::cmd

#endif  // JACO_AUTH_CLI_ACL_COMMANDS_H_
