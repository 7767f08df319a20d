// Forwards local ports to a task.

#ifndef JACO_JOBS_CLI_EXEC_FORWARD_H_
#define JACO_JOBS_CLI_EXEC_FORWARD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/jobs/cli/exec_commands.h"

namespace jaco::jobs::cli {

struct PortMapping {
  uint16_t local = 0;       // 0 means any free port.
  std::string remote = {};  // A number, or the label of a port of the job.
};

// Parses LOCAL:REMOTE, :REMOTE, or REMOTE for the same number on both sides.
std::optional<PortMapping> ParsePortMapping(const std::string& text);

// Listens on `address` until the process is interrupted or the task stops.
// Returns the exit code.
int ForwardPorts(JobClient& client, const RunningTask& task,
                 const std::string& address,
                 const std::vector<std::string>& mappings);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_EXEC_FORWARD_H_
