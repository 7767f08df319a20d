#ifndef JACO_AGENT_SUPERVISOR_ISOLATION_TRIAL_H_
#define JACO_AGENT_SUPERVISOR_ISOLATION_TRIAL_H_

#include "absl/status/status.h"
#include "jaco/agent/supervisor/posix_processes.h"
#include "jaco/base/logger.h"

namespace jaco::agent {

// Tests whether this host can isolate tasks by running `true` as an isolated
// task in ROOT/trial, which is then removed. Returns the reason if it cannot.
// Blocks.
absl::Status TryIsolation(PosixProcessesOptions options, Logger* logger);

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_ISOLATION_TRIAL_H_
