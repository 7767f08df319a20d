// Names, lists and deletes the scheduled backups of one server.

#ifndef JACO_OPS_SCHEDULE_BACKUP_DIRECTORY_H_
#define JACO_OPS_SCHEDULE_BACKUP_DIRECTORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/env/file_system.h"

namespace jaco::server {

// The methods ignore all files but those of `owner`, so servers and clusters
// can share a directory. They also ignore backups dated after `now`, so that a
// wrong clock cannot postpone or displace later backups.
struct BackupDirectory {
  std::string PathAt(absl::Time time) const;
  // Returns the path that a backup has until it is verified.
  std::string PartialPath() const;
  // Returns the times of the backups, oldest first.
  absl::StatusOr<std::vector<absl::Time>> List(env::FileSystem& fs,
                                               absl::Time now) const;
  // Deletes all but the newest `retain` backups.
  absl::Status Prune(env::FileSystem& fs, absl::Time now, int64_t retain) const;

  std::string path;
  std::string owner;  // Identifies the cluster and the server.
};

}  // namespace jaco::server

#endif  // JACO_OPS_SCHEDULE_BACKUP_DIRECTORY_H_
