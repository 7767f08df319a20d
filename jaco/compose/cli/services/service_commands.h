// The subcommands of `jaco compose` that start, stop and list services.

#ifndef JACO_COMPOSE_CLI_SERVICES_SERVICE_COMMANDS_H_
#define JACO_COMPOSE_CLI_SERVICES_SERVICE_COMMANDS_H_

#include <string>
#include <vector>

#include "jaco/cli/command_line.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

inline constexpr char kNoEffectHelp[] =
    "Accepted for scripts written for Docker Compose; has no effect";
inline constexpr char kServicesHelp[] = "Names of services (default: all)";
inline constexpr char kStopTimeoutHelp[] =
    "Kill containers this many seconds after their stop signal (default: "
    "stop_grace_period)";
inline constexpr char kRegistryAuthHelp[] =
    "Use your Docker logins to pull private images";

// Adds all of the commands below.
void AddServiceCommands(cmd::CommandLine& line);

void AddUpCommand(cmd::CommandLine& line);
void AddDownCommand(cmd::CommandLine& line);
void AddPsCommand(cmd::CommandLine& line);
void AddRunCommand(cmd::CommandLine& line);
// Adds `pull` and `build`.
void AddImageCommands(cmd::CommandLine& line);

// Makes `jaco compose COMMAND` refuse an option of Docker Compose that takes a
// value. `names` has the form "-v,--volume".
void RefuseComposeOption(cmd::CommandLine& line, const std::string& command,
                         const std::string& names, const std::string& instead);

// Adds `services` and their dependencies to the stack, and starts those that
// are stopped. Updates no service. Returns false after printing an error.
bool CreateServices(jobs::cli::JobClient& client, const ComposeFiles& files,
                    const std::vector<std::string>& services,
                    bool sends_logins);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_SERVICE_COMMANDS_H_
