#ifndef JACO_ENV_POSIX_ISOLATION_TRIAL_H_
#define JACO_ENV_POSIX_ISOLATION_TRIAL_H_

#include "absl/status/status.h"
#include "jaco/base/logger.h"
#include "jaco/env/posix/posix_processes.h"

namespace jaco::env {

// Runs `true` as an isolated task, in trial/ of the root, which is removed
// again. An error says why this host cannot isolate tasks. The call blocks.
absl::Status TryIsolation(PosixProcessesOptions options, Logger* logger);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_ISOLATION_TRIAL_H_
