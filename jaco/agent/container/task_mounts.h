// Mounts files, volumes and tmpfs in the root file system of a task. runc would
// resolve their paths by name while the allocation's other tasks can change
// them, so these mounts are made from open descriptors before runc starts.

#ifndef JACO_AGENT_CONTAINER_TASK_MOUNTS_H_
#define JACO_AGENT_CONTAINER_TASK_MOUNTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/task/task_inputs.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

// Returns `path` as an absolute path without "." and "..".
std::string NormalTarget(const std::string& path);
// Returns true if such a path is at or below /dev, /proc or /sys.
bool IsSystemTarget(const std::string& target);

// Makes `mounts` in `rootfs`, parents first. Of two with the same target, the
// later one is on top. Returns the mounts that are left to runc, because they
// have system targets. Call EnterMountNamespace first. Blocks.
absl::StatusOr<std::vector<TaskMount>> MountIntoRoot(
    const LaunchSpec& launch_spec, const std::string& rootfs,
    const TaskDirectory& home, const Account& user,
    std::vector<TaskMount> mounts);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_TASK_MOUNTS_H_
