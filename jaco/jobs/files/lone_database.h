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

// These two concern what a task gets if it mounts `subpath` of the volume at
// `path`.
bool IsWalDatabase(const std::string& path, const std::string& subpath);
bool IsCommitting(const std::string& path, const std::string& subpath);

// Returns true if the directory `root` has a journal that SQLite would roll
// back into `database`, which is a path below it.
bool HasHotJournal(const std::string& root, const std::string& database);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_LONE_DATABASE_H_
