// Implements `jaco job logs` and `jaco alloc logs`.

#ifndef JACO_JOBS_CLI_LOG_COMMANDS_H_
#define JACO_JOBS_CLI_LOG_COMMANDS_H_

#include <string>

#include "jaco/cli/command_line.h"
#include "jaco/jobs/cli/output/log_follower.h"

namespace jaco::jobs::cli {

// Prints the logs of the job's tasks that are called `task`, or of all tasks if
// that is empty. Returns the exit code.
int PrintJobLogs(JobClient& client, const cmd::Json& job,
                 const std::string& task, const LogView& view);

// Requires the groups "alloc" and "job".
void AddLogCommands(cmd::CommandLine& line);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_LOG_COMMANDS_H_
