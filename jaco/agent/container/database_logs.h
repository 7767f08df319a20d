#ifndef JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
#define JACO_AGENT_CONTAINER_DATABASE_LOGS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// A database whose file is mounted alone keeps its log in the container, where
// it would corrupt another copy of the volume. If the copy has changed since
// the last start, sets the log aside, and brings back that of the new copy. Can
// be repeated after a crash.
absl::Status SwitchDatabaseLogs(const std::string& rootfs,
                                const TaskMount& mount);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
