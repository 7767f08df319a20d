// Recognizes an SQLite or DuckDB database that a volume cannot hold in full. If
// a task mounts only the database's file, the write-ahead log or journal is in
// the container.

#ifndef JACO_JOBS_FILES_LONE_DATABASE_H_
#define JACO_JOBS_FILES_LONE_DATABASE_H_

#include <cstdint>
#include <string>

namespace jaco::jobs::files {

// Returns true if `name` is an SQLite database in WAL mode. `at` is an open
// directory or AT_FDCWD.
bool UsesWriteAheadLog(int at, const std::string& name);
bool IsSqliteDatabase(int at, const std::string& name);
// DuckDB always has a write-ahead log.
bool IsDuckDatabase(int at, const std::string& name);

enum class LoneDatabase : uint8_t {
  kNone,  // A directory or another kind of file.
  kUsesLog,
  kCommitting,
  kReserved,  // A transaction is open, but has not changed the file.
  kUnlocked,
};

// Examines what a task gets if it mounts `subpath` of the volume at `path`.
LoneDatabase ExamineMount(const std::string& path, const std::string& subpath);

// Returns true if SQLite would roll this journal back into an unlocked
// database.
bool IsHotJournal(int at, const std::string& name);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_LONE_DATABASE_H_
