#ifndef JACO_JOBS_CLI_STATUS_COMMANDS_H_
#define JACO_JOBS_CLI_STATUS_COMMANDS_H_

#include <string>

#include "jaco/cli/command_line.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Adds the commands `job status` and `alloc status`.
void AddStatusCommands(cmd::CommandLine& line);

// Prints the status of the job with this ID or prefix. Returns the exit code.
int ShowJobStatus(JobClient& client, const std::string& id);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_STATUS_COMMANDS_H_
