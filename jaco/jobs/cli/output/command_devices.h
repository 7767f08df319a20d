// Formats tables of devices. A table without devices is an empty string.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_DEVICES_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_DEVICES_H_

#include <string>

#include "jaco/cli/command_answer.h"

namespace jaco::jobs::cli {

// Lists a node's devices, and which of its `allocations` have reserved them.
std::string FormatHostDevices(const cmd::Json& host,
                              const cmd::Json& allocations);
std::string FormatAllocatedDevices(const cmd::Json& allocation);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_DEVICES_H_
