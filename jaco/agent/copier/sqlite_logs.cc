#include "jaco/agent/copier/sqlite_logs.h"

#include <fcntl.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/lone_database.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::agent::copier {
namespace {

constexpr size_t kLockListBytesMax = 64 << 20;
// A database has no log for a moment while it is opened or closed.
constexpr int kLooksForLog = 10;
constexpr Duration kLogLookPause = Milliseconds(70);

// Returns the inodes on any disk whose locks end where those of SQLite do.
std::set<uint64_t> InodesLockedBySqlite(bool only_exclusive) {
  const std::string locks =
      env::ReadAt(AT_FDCWD, "/proc/locks", kLockListBytesMax).value_or("");
  std::set<uint64_t> inodes;
  for (const absl::string_view line : absl::StrSplit(locks, '\n')) {
    if (only_exclusive && !absl::StrContains(line, "WRITE")) continue;
    // A line ends with "MAJOR:MINOR:INODE FIRST LAST".
    const std::vector<absl::string_view> words =
        absl::StrSplit(line.substr(line.rfind(':') + 1), ' ');
    uint64_t inode = 0;
    if (words.back() == "1073742335" && absl::SimpleAtoi(words[0], &inode))
      inodes.insert(inode);
  }
  return inodes;
}

bool KeepsLogElsewhere(const Worker& worker, const ListedFile& file) {
  for (int i = 0; i < kLooksForLog; ++i) {
    if (!jobs::files::HasLogElsewhere(file.parent, file.name)) return false;
    worker.Sleep(kLogLookPause).IgnoreError();
  }
  return true;
}

absl::Status LogIsOutside(const std::string& path, absl::string_view file) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the SQLite file ", file, file.empty() ? "" : " ", "of volume ",
      path.substr(path.rfind('/') + 1, 8),
      " is in WAL mode and mounted on its own, so a copy may lack its latest "
      "writes; mount its directory instead"));
}

}  // namespace

absl::Status CheckSqliteLogs(const Worker& worker,
                             const std::vector<std::string>& paths) {
  const std::set<uint64_t> locked =
      InodesLockedBySqlite(/*only_exclusive=*/false);
  for (const std::string& path : paths) {
    if (jobs::files::IsWalDatabase(path)) return LogIsOutside(path, "");
    if (locked.empty()) continue;
    const absl::Status status = ListFiles(path, 0, [&](const ListedFile& file) {
      return locked.contains(file.info.st_ino) &&
                     KeepsLogElsewhere(worker, file)
                 ? LogIsOutside(path, file.name)
                 : absl::OkStatus();
    });
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Compose mounts single files only from the volumes of bind mounts.
absl::Status CheckSqliteJournals(const std::vector<std::string>& paths) {
  const std::set<uint64_t> locked =
      InodesLockedBySqlite(/*only_exclusive=*/true);
  bool needs_journal = false;
  for (const std::string& path : paths) {
    needs_journal |= jobs::files::IsCommitting(path);
    if (needs_journal || locked.empty() ||
        !jobs::files::IsProjectVolume(
            env::OpenDirectoryAt(AT_FDCWD, path + "/.").get()))
      continue;
    const absl::Status status = ListFiles(path, 0, [&](const ListedFile& file) {
      needs_journal |= locked.contains(file.info.st_ino) &&
                       jobs::files::HasJournalElsewhere(file.parent, file.name);
      return absl::OkStatus();
    });
    if (!status.ok()) return status;
  }
  if (!needs_journal) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "an SQLite file stays in the middle of a commit or locked exclusively, "
      "and its journal is not in the volume; mount its directory instead");
}

}  // namespace jaco::agent::copier
