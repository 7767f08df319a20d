// A database whose file is mounted alone keeps its log in the container. The
// log must stay with that file, and would corrupt any other state of it.

#ifndef JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
#define JACO_AGENT_CONTAINER_DATABASE_LOGS_H_

#include <sys/stat.h>

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

// Returns true if the task's container, or that of a predecessor, has a log for
// the file that `mount` shows.
bool HasDatabaseLog(const LaunchSpec& launch_spec, const TaskMount& mount);

// Gives the container at `rootfs` the log of `file`, which it is about to
// mount. A log is set aside while another copy of the volume is in use. A new
// container takes over the logs of its predecessor, but sets one aside if the
// file has changed since. Can be repeated after a crash.
absl::Status ProvideDatabaseLogs(const LaunchSpec& launch_spec,
                                 const std::string& rootfs,
                                 const TaskMount& mount,
                                 const struct stat& file);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
