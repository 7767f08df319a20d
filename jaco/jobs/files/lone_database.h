// Recognizes an SQLite database that a volume cannot hold in full. If a task
// mounts only the database's file, SQLite keeps its write-ahead log or journal
// in the container.

#ifndef JACO_JOBS_FILES_LONE_DATABASE_H_
#define JACO_JOBS_FILES_LONE_DATABASE_H_

#include <string>

namespace jaco::jobs::files {

// Returns true if `name` is an SQLite database in WAL mode. `at` is an open
// directory or AT_FDCWD.
bool UsesWriteAheadLog(int at, const std::string& name);
// Returns true if such a database is also open, and its log is not beside it.
bool HasLogElsewhere(int at, const std::string& name);
// Returns true if `name` is a database in the middle of a commit, and its
// journal is not beside it.
bool HasJournalElsewhere(int at, const std::string& name);

// These two take the path of a volume, and concern those of a single file.
bool IsWalDatabase(const std::string& path);
bool IsCommitting(const std::string& path);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_LONE_DATABASE_H_
