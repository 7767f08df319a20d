// Recognizes an SQLite database that a volume cannot hold in full. If a task
// mounts only the database's file, SQLite keeps its write-ahead log or journal
// in the container.

#ifndef JACO_JOBS_FILES_LONE_DATABASE_H_
#define JACO_JOBS_FILES_LONE_DATABASE_H_

#include <string>

#include "absl/status/status.h"

namespace jaco::jobs::files {

// Returns true if `path` is an SQLite database in WAL mode.
bool UsesWriteAheadLog(const std::string& path);

// Fails if a copy of the volume at `path` could never be complete.
absl::Status CheckHoldsItsDatabase(const std::string& path);
// Fails with kAborted if a copy of this instant would need the journal.
absl::Status CheckNotCommitting(const std::string& path);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_LONE_DATABASE_H_
