// Prepares the directories of volumes for mounting. Other tasks may be changing
// a volume meanwhile, so their symlinks are never followed.

#ifndef JACO_AGENT_CONTAINER_TASK_VOLUMES_H_
#define JACO_AGENT_CONTAINER_TASK_VOLUMES_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/task/task_inputs.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Fills an empty volume from its seed in `home` or from the image in `rootfs`,
// if `mount` asks for that. `user` is the task's user. The seed of a project's
// volume is merged into it instead, which fails if that would edit a file that
// `has_log` in the container. Blocks.
absl::Status FillVolume(const std::string& rootfs, const TaskDirectory& home,
                        const Account& user, const TaskMount& mount,
                        bool has_log = false);

// Merges what an exited task has written to its copy `source` into the volume
// of `mount`, which needs a `project` and a `former_seed`. Does so only once
// for each `key`. Blocks.
absl::Status RescueCopy(const TaskDirectory& earlier, std::string source,
                        const std::string& key, const TaskDirectory& home,
                        const Account& user, const TaskMount& mount);

// Returns an O_PATH descriptor of the volume or of its subpath, which becomes a
// directory if it is missing.
absl::StatusOr<env::Descriptor> OpenVolume(const Account& user,
                                           const TaskMount& mount);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_TASK_VOLUMES_H_
