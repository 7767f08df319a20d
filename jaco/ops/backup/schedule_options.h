#ifndef JACO_OPS_BACKUP_SCHEDULE_OPTIONS_H_
#define JACO_OPS_BACKUP_SCHEDULE_OPTIONS_H_

#include <cstdint>
#include <string>

#include "jaco/base/time.h"

namespace jaco::server {

// The settings of scheduled backups.
struct BackupScheduleOptions {
  std::string directory;  // If empty, no backups are scheduled.
  std::string passphrase_file;
  Duration interval = Seconds(int64_t{6} * 3600);
  int64_t retain = 28;  // The number of backups to keep.
};

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_SCHEDULE_OPTIONS_H_
