#ifndef JACO_AGENT_VOLUMES_POSIX_TASK_STORAGE_H_
#define JACO_AGENT_VOLUMES_POSIX_TASK_STORAGE_H_

#include <memory>

#include "absl/status/statusor.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/volumes/storage_options.h"
#include "jaco/env/event_loop.h"

namespace jaco::agent {

// Returns a `TaskStorage` for real files, after deleting the temporary files of
// an earlier run. OpenPosixProcesses must have prepared `options.root`. `loop`
// must outlive the result. Fails only with file system errors.
absl::StatusOr<std::unique_ptr<TaskStorage>> OpenPosixTaskStorage(
    StorageOptions options, env::EventLoop* loop);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_POSIX_TASK_STORAGE_H_
