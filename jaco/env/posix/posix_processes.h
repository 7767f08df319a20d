#ifndef JACO_ENV_POSIX_POSIX_PROCESSES_H_
#define JACO_ENV_POSIX_POSIX_PROCESSES_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/base/logger.h"
#include "jaco/env/disk.h"
#include "jaco/env/posix/isolation_options.h"
#include "jaco/env/processes.h"

namespace jaco::env {

class PosixEventLoop;

struct PosixProcessesOptions {
  // The directory exists, and the caller has locked it. alloc/ and tasks/ are
  // made in it.
  std::string root;
  // Root runs a task that names no user as this one; others run it themselves.
  std::string task_user = "nobody";
  IsolationOptions isolation = {};
};

// Real processes, each under a supervisor that is this program again: its main
// calls SuperviseIfAsked. All three pointers are borrowed and outlive the
// result, which uses the disk's lanes kLog and kSnapshot. The errors are those
// of files.
absl::StatusOr<std::unique_ptr<Processes>> OpenPosixProcesses(
    PosixProcessesOptions options, PosixEventLoop* loop, Disk* disk,
    Logger* logger);

// Stops every task below `root` by `policy`, and blocks until their supervisors
// have ended, or a second longer than the policy allows.
void StopAllTasks(const std::string& root, const StopPolicy& policy);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_POSIX_PROCESSES_H_
