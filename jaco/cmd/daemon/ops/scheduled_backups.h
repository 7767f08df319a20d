#ifndef JACO_CMD_DAEMON_OPS_SCHEDULED_BACKUPS_H_
#define JACO_CMD_DAEMON_OPS_SCHEDULED_BACKUPS_H_

#include <optional>

#include "absl/status/status.h"
#include "jaco/app/app.h"
#include "jaco/app/config/config.h"
#include "jaco/env/environment.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/ops/schedule/backup_scheduler.h"

namespace jaco::cmd {

// Returns an error if backup_passphrase_file is set but unusable.
absl::Status CheckBackupFiles(const Config& config);

// Runs a BackupScheduler for `app`. It has its own thread, so that a slow
// backup directory does not delay the server's disk work. Destroy it only after
// the loop has stopped.
class ScheduledBackups {
 public:
  ScheduledBackups(const Config& config, env::Environment environment,
                   app::App* app);

 private:
  env::PosixFileSystem files_;
  env::PosixEntropy entropy_;
  std::optional<server::BackupScheduler> scheduler_;
  env::PosixDisk disk_;  // Destroyed first, because its jobs use the others.
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_OPS_SCHEDULED_BACKUPS_H_
