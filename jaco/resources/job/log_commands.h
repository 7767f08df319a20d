#ifndef JACO_RESOURCES_JOB_LOG_COMMANDS_H_
#define JACO_RESOURCES_JOB_LOG_COMMANDS_H_

#include "jaco/cmd/command_line.h"

namespace jaco::cmd {

// job logs, alloc logs.
void AddLogCommands(CommandLine& line);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_LOG_COMMANDS_H_
