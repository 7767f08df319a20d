#include "jaco/agent/container/database_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::agent {
namespace {

// Those of SQLite and DuckDB.
constexpr const char* kLogSuffixes[] = {"-journal", "-wal", "-shm", ".wal"};

// A file in the bundle of the container that has the logs of a mounted file.
struct LogNote {
  static LogNote Read(const std::string& path) {
    std::vector<std::string> lines =
        absl::StrSplit(ReadOrEmpty(path), absl::MaxSplits('\n', 2));
    lines.resize(3);
    return {lines[0], lines[1], lines[2]};
  }

  absl::Status Write(const std::filesystem::path& path) const {
    absl::Status status =
        ReplaceContents(path, absl::StrCat(copy, "\n", inode, "\n", directory));
    if (status.ok() &&
        (fsync(env::OpenRegularAt(AT_FDCWD, path, O_RDONLY).get()) != 0 ||
         fsync(env::OpenDirectoryAt(AT_FDCWD, path.parent_path()).get()) != 0))
      status = env::ErrnoStatus("sync", path.native(), errno);
    return status;
  }

  bool operator==(const LogNote&) const = default;

  std::string copy;  // The name of the volume's directory. Empty if no note.
  std::string inode;
  std::string directory;  // In the container, without symlinks.
};

uint64_t MountIdOfDirectory(const env::Descriptor& directory) {
  struct statx info = {};
  statx(directory.get(), "", AT_EMPTY_PATH, STATX_MNT_ID, &info);
  return info.stx_mnt_id;
}

std::string PathInContainer(const env::Descriptor& root,
                            const env::Descriptor& directory) {
  std::error_code ignored;
  return std::filesystem::read_symlink(SharedPathOf(directory), ignored)
      .lexically_relative(
          std::filesystem::read_symlink(SharedPathOf(root), ignored));
}

// A container's own files are in an overlay, or in a copy of its image.
env::Descriptor OpenEarlierDirectory(const std::string& bundle,
                                     const LogNote& note) {
  const std::string changes = bundle + "/overlay/diff";
  const std::string root =
      access(changes.c_str(), F_OK) == 0 ? changes : bundle + "/rootfs";
  return env::OpenDirectoryAt(FindInRoot(root, note.directory).get(), ".");
}

absl::Status RenameLogs(int directory, const std::string& from,
                        const std::string& to) {
  for (const char* suffix : kLogSuffixes) {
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

absl::Status CopyLogs(int from, int to, const std::string& database) {
  for (const char* suffix : kLogSuffixes) {
    const std::string name = database + suffix;
    struct stat info = {};
    if (fstatat(from, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(info.st_mode))
      continue;
    unlinkat(to, name.c_str(), 0);
    const env::Descriptor log = env::OpenRegularAt(from, name, O_RDONLY);
    const env::Descriptor copy =
        env::OpenRegularAt(to, name, O_WRONLY | O_CREAT | O_EXCL);
    if (!log.ok() || !copy.ok()) return env::ErrnoStatus("copy", name, errno);
    const auto copied = jobs::files::HashFile(log.get(), name, copy.get());
    if (!copied.ok()) return copied.status();
    if (fchown(copy.get(), info.st_uid, info.st_gid) != 0 ||
        fchmod(copy.get(), info.st_mode & 0666) != 0 || syncfs(to) != 0)
      return env::ErrnoStatus("copy", name, errno);
  }
  return absl::OkStatus();
}

// The logs of one mount in one container.
class DatabaseLogs {
 public:
  DatabaseLogs(const std::string& target, int directory)
      : key_(absl::StrCat(Murmur3(target).low)),
        name_(std::filesystem::path(target).filename()),
        directory_(directory) {}

  std::string NoteIn(const std::string& bundle) const {
    return absl::StrCat(bundle, "/copy-", key_);
  }

  absl::Status Inherit(const std::vector<std::string>& bundles,
                       const LogNote& now) const {
    for (const std::string& bundle : bundles) {
      const LogNote earlier = LogNote::Read(NoteIn(bundle));
      if (earlier.copy.empty()) continue;
      // A restore or an edit has replaced the file.
      if (earlier.copy != now.copy || earlier.inode != now.inode) break;
      return CopyLogs(OpenEarlierDirectory(bundle, earlier).get(), directory_,
                      name_);
    }
    return absl::OkStatus();
  }

  // A rollback can bring an earlier container back, whose logs would then be
  // out of date. Without its note, it inherits the logs again.
  absl::Status RemoveFrom(const std::string& bundle, const LogNote& now) const {
    const std::string note = NoteIn(bundle);
    const LogNote earlier = LogNote::Read(note);
    if (earlier.copy != now.copy) return absl::OkStatus();
    const env::Descriptor directory = OpenEarlierDirectory(bundle, earlier);
    for (const char* suffix : kLogSuffixes)
      unlinkat(directory.get(), (name_ + suffix).c_str(), 0);
    if (unlink(note.c_str()) == 0 &&
        syncfs(env::OpenDirectoryAt(AT_FDCWD, bundle).get()) == 0)
      return absl::OkStatus();
    return env::ErrnoStatus("remove", note, errno);
  }

  absl::Status SetAside(const std::string& copy) const {
    return RenameLogs(directory_, name_, AsideName(copy));
  }
  absl::Status BringBack(const std::string& copy) const {
    return RenameLogs(directory_, AsideName(copy), name_);
  }

 private:
  std::string AsideName(const std::string& copy) const {
    return absl::StrCat(".jaco-", key_, "-", copy);
  }

  const std::string key_, name_;
  const int directory_;
};

}  // namespace

absl::Status ProvideDatabaseLogs(
    const std::string& rootfs, const std::vector<std::string>& earlier_bundles,
    const TaskMount& mount, ino_t inode) {
  using Path = std::filesystem::path;
  const env::Descriptor root = FindInRoot(rootfs, "/");
  const env::Descriptor directory = env::OpenDirectoryAt(
      FindInRoot(rootfs, Path(mount.target).parent_path()).get(), ".");
  // A log in another volume is restored with that volume.
  if (!directory.ok() ||
      MountIdOfDirectory(directory) != MountIdOfDirectory(root))
    return absl::OkStatus();
  const DatabaseLogs logs(mount.target, directory.get());
  const std::string note = logs.NoteIn(Path(rootfs).parent_path());
  const LogNote last = LogNote::Read(note);
  const LogNote now = {Path(mount.source).filename(), absl::StrCat(inode),
                       PathInContainer(root, directory)};
  absl::Status status;
  if (last.copy.empty()) {
    status = logs.Inherit(earlier_bundles, now);
  } else if (last.copy != now.copy) {
    status = logs.SetAside(last.copy);
  }
  if (status.ok() && last != now) status = now.Write(note);
  for (const std::string& bundle : earlier_bundles) {
    if (status.ok()) status = logs.RemoveFrom(bundle, now);
  }
  return status.ok() ? logs.BringBack(now.copy) : status;
}

}  // namespace jaco::agent
