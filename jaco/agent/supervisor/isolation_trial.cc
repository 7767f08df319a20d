#include "jaco/agent/supervisor/isolation_trial.h"

#include <sys/stat.h>
#include <unistd.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::agent {
namespace {

constexpr Duration kTrialTimeout = Seconds(20);
constexpr char kTrialName[] = "trial";

absl::Status RunTrial(const PosixProcessesOptions& options, Logger* logger) {
  env::PosixFileSystem files;
  env::PosixEventLoop loop;
  env::PosixDisk disk(&loop, &files);
  const auto processes = OpenPosixProcesses(options, &loop, &disk, logger);
  if (!processes.ok()) return processes.status();
  ProcessEnd end;
  (*processes)
      ->Start({kTrialName, kTrialName},
              {.command = "true",
               .lease = env::PosixClock().Now() + kTrialTimeout,
               .isolation = Isolation{.cpu_mhz = 1000, .memory_mb = 64}},
              {.ended = [&](ProcessEnd told) {
                end = std::move(told);
                loop.Stop();
              }});
  loop.Run();
  if (end.kind == ProcessEnd::Kind::kLeaseOver) {
    return absl::DeadlineExceededError(
        "runc did not start a test task in time");
  }
  if (!end.message.empty()) return absl::FailedPreconditionError(end.message);
  if (end.exit_code == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("a test task exited with code ", end.exit_code));
}

}  // namespace

absl::Status TryIsolation(PosixProcessesOptions options, Logger* logger) {
  if (geteuid() != 0) {
    return absl::PermissionDeniedError("the agent does not run as root");
  }
  absl::StrAppend(&options.root, "/", kTrialName);
  RemoveRecordsAndTasks(ControlPath(options.root, kTrialName, ""));
  mkdir(options.root.c_str(), 0700);
  absl::Status status = RunTrial(options, logger);
  RemoveTree(options.root);
  return status;
}

}  // namespace jaco::agent
