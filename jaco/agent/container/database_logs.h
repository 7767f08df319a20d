// A database whose file is mounted alone keeps its log in the container. The
// log must stay with that file, and must never meet another one.

#ifndef JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
#define JACO_AGENT_CONTAINER_DATABASE_LOGS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// Gives a container the log of the file with this `inode`, which it is about to
// mount. A new container takes the log from the first of `earlier_bundles` that
// has mounted the path. If the copy of the volume has changed since the last
// start, the old copy's log is set aside, and the new copy's is brought back.
// Can be repeated after a crash.
absl::Status ProvideDatabaseLogs(
    const std::string& rootfs, const std::vector<std::string>& earlier_bundles,
    const TaskMount& mount, ino_t inode);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_DATABASE_LOGS_H_
