// Registers the subcommands of `jaco compose`, which act on the project in the
// working directory.

#ifndef JACO_COMPOSE_CLI_PROJECT_COMMAND_H_
#define JACO_COMPOSE_CLI_PROJECT_COMMAND_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_line.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

using RunInProject =
    std::function<int(jobs::cli::JobClient&, const ComposeFiles&)>;

// Declares the group `compose`. It may be called several times.
void AddComposeGroup(cmd::CommandLine& line);

// Adds the command `jaco compose NAME` with the options that select a project
// and a namespace. `example` begins with "compose". The options have only long
// names, so the command may give -f and -p another meaning. ArrangeArguments
// translates what the user writes between `compose` and NAME.
cmd::Command AddProjectCommand(cmd::CommandLine& line, const std::string& name,
                               const std::string& help,
                               const std::string& example, RunInProject run);

// Returns a handler for AddProjectCommand that keeps `options` alive.
template <typename Options>
RunInProject InProject(const std::shared_ptr<Options>& options,
                       int (*run)(jobs::cli::JobClient&, const ComposeFiles&,
                                  const Options&)) {
  return
      [options, run](jobs::cli::JobClient& client, const ComposeFiles& files) {
        return run(client, files, *options);
      };
}

// Returns the name of the project's stack, or nullopt after printing an error.
// With -p or $COMPOSE_PROJECT_NAME, no compose file is needed.
std::optional<std::string> ProjectName(jobs::cli::JobClient& client,
                                       const ComposeFiles& files);

// Returns the job of the project's stack. Returns nullopt after printing an
// error, also if the project is not deployed.
std::optional<cmd::Json> FindProjectStack(jobs::cli::JobClient& client,
                                          const ComposeFiles& files);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_PROJECT_COMMAND_H_
