#include "jaco/agent/container/database_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

uint64_t MountIdOfDirectory(const env::Descriptor& directory) {
  struct statx info = {};
  statx(directory.get(), "", AT_EMPTY_PATH, STATX_MNT_ID, &info);
  return info.stx_mnt_id;
}

// The suffixes are those of SQLite and DuckDB.
absl::Status RenameLogs(int directory, const std::string& from,
                        const std::string& to) {
  for (const char* suffix : {"-journal", "-wal", "-shm", ".wal"}) {
    const std::string name = from + suffix;
    if (faccessat(directory, name.c_str(), F_OK, AT_SYMLINK_NOFOLLOW) != 0)
      continue;
    if (renameat(directory, name.c_str(), directory, (to + suffix).c_str()) !=
            0 ||
        syncfs(directory) != 0)
      return env::ErrnoStatus("rename", name, errno);
  }
  return absl::OkStatus();
}

absl::Status NoteMountedCopy(const std::filesystem::path& note,
                             const std::string& copy) {
  absl::Status status = ReplaceContents(note, copy);
  if (status.ok() &&
      (fsync(env::OpenRegularAt(AT_FDCWD, note, O_RDONLY).get()) != 0 ||
       fsync(env::OpenDirectoryAt(AT_FDCWD, note.parent_path()).get()) != 0))
    status = env::ErrnoStatus("sync", note.native(), errno);
  return status;
}

}  // namespace

absl::Status SwitchDatabaseLogs(const std::string& rootfs,
                                const TaskMount& mount) {
  using Path = std::filesystem::path;
  const env::Descriptor directory = env::OpenDirectoryAt(
      FindInRoot(rootfs, Path(mount.target).parent_path()).get(), ".");
  // A log in another volume is restored with that volume.
  if (!directory.ok() || MountIdOfDirectory(directory) !=
                             MountIdOfDirectory(FindInRoot(rootfs, "/")))
    return absl::OkStatus();
  const std::string key = absl::StrCat(Murmur3(mount.target).low);
  const Path note = Path(rootfs).parent_path() / ("copy-" + key);
  const std::string name = Path(mount.target).filename();
  const std::string aside = absl::StrCat(".jaco-", key, "-");
  const std::string last = ReadOrEmpty(note),
                    copy = Path(mount.source).filename();
  absl::Status status;
  if (last != copy) {
    if (!last.empty()) status = RenameLogs(directory.get(), name, aside + last);
    if (status.ok()) status = NoteMountedCopy(note, copy);
  }
  return status.ok() ? RenameLogs(directory.get(), aside + copy, name) : status;
}

}  // namespace jaco::agent
