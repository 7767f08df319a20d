#include "jaco/agent/container/database_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/agent/container/inherited_files.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/files/lone_database.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::agent {
namespace {

using LogPath = std::filesystem::path;

// Those of SQLite and DuckDB.
constexpr const char* kLogSuffixes[] = {"-journal", "-wal", "-shm", ".wal"};
// Takes the place of a copy's name for a log that fits no copy.
constexpr char kOutdatedLog[] = "outdated";

// A file in the bundle of the container that has the logs of a mounted file.
struct LogNote {
  static LogNote Read(const std::string& path) {
    std::vector<std::string> lines =
        absl::StrSplit(ReadOrEmpty(path), absl::MaxSplits('\n', 2));
    lines.resize(3);
    return {lines[0], lines[1], lines[2]};
  }

  absl::Status Write(const LogPath& path) const {
    absl::Status status = ReplaceContents(
        path, absl::StrCat(copy, "\n", allocation, "\n", directory));
    if (status.ok() &&
        (fsync(env::OpenRegularAt(AT_FDCWD, path, O_RDONLY).get()) != 0 ||
         fsync(env::OpenDirectoryAt(AT_FDCWD, path.parent_path()).get()) != 0))
      status = env::ErrnoStatus("sync", path.native(), errno);
    return status;
  }

  bool operator==(const LogNote&) const = default;

  std::string copy;  // The name of the volume's directory. Empty if no note.
  std::string allocation;  // The last one that mounted the file.
  std::string directory;   // In the container, without symlinks.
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
env::Descriptor OpenNotedDirectory(const std::string& bundle,
                                   const LogNote& note) {
  const std::string changes = bundle + "/overlay/diff";
  const std::string root =
      access(changes.c_str(), F_OK) == 0 ? changes : bundle + "/rootfs";
  return env::OpenDirectoryAt(FindInRoot(root, note.directory).get(), ".");
}

bool StatRegularFile(int directory, const std::string& name,
                     struct stat& info) {
  return fstatat(directory, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 &&
         S_ISREG(info.st_mode);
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

absl::Status CopyLog(int from, int to, const std::string& name) {
  struct stat info = {};
  if (!StatRegularFile(from, name, info)) return absl::OkStatus();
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
  return absl::OkStatus();
}

// The logs of one mount.
class DatabaseLogs {
 public:
  DatabaseLogs(const LaunchSpec& launch_spec, const TaskMount& mount)
      : launch_spec_(launch_spec),
        own_bundle_(BundlePath(launch_spec)),
        key_(absl::StrCat(Murmur3(mount.target).low)),
        name_(LogPath(mount.target).filename()),
        volume_(mount.source),
        holder_(FindHolder()),
        last_(LogNote::Read(NoteIn(holder_))) {}

  bool Exist() const {
    if (last_.copy != volume_.filename()) return false;
    const env::Descriptor directory = OpenNotedDirectory(holder_, last_);
    return absl::c_any_of(kLogSuffixes, [&](const std::string& suffix) {
      struct stat info = {};
      const std::string name = name_ + suffix;
      return suffix != "-shm" && StatRegularFile(directory.get(), name, info) &&
             info.st_size > 0 &&
             (suffix != "-journal" ||
              jobs::files::IsHotJournal(directory.get(), name));
    });
  }

  // `path` is the place of the open `directory` in the container.
  absl::Status Provide(int directory, const std::string& path,
                       const struct stat& file) const {
    const LogNote now = {volume_.filename(), launch_spec_.id.allocation, path};
    absl::Status status;
    const bool is_new_container = holder_ != own_bundle_;
    if (is_new_container) status = CopyFromHolder(directory);
    if (status.ok() && !last_.copy.empty()) {
      if (last_.copy != now.copy) {
        status = RenameLogs(directory, name_, AsideName(last_.copy));
      } else if (is_new_container && HasChangedWithoutLog(file)) {
        status = RenameLogs(directory, name_, AsideName(kOutdatedLog));
      }
    }
    if (status.ok() && last_ != now) status = now.Write(NoteIn(own_bundle_));
    for (const std::string& bundle : EarlierBundles(launch_spec_)) {
      if (status.ok()) status = RemoveFrom(bundle);
    }
    return status.ok() ? RenameLogs(directory, AsideName(now.copy), name_)
                       : status;
  }

 private:
  std::string NoteIn(const std::string& bundle) const {
    return absl::StrCat(bundle, "/copy-", key_);
  }
  std::string AsideName(const std::string& copy) const {
    return absl::StrCat(".jaco-", key_, "-", copy);
  }

  // Returns the newest bundle that has a note, or else the task's own.
  std::string FindHolder() const {
    std::vector<std::string> bundles = EarlierBundles(launch_spec_);
    bundles.insert(bundles.begin(), own_bundle_);
    for (const std::string& bundle : bundles) {
      if (access(NoteIn(bundle).c_str(), F_OK) == 0) return bundle;
    }
    return own_bundle_;
  }

  // Returns the names that logs can have, as long as their copies exist.
  std::vector<std::string> PossibleNames() const {
    std::vector<std::string> copies = NamesInPath(volume_.parent_path());
    copies.emplace_back(kOutdatedLog);
    std::vector<std::string> names;
    for (const char* suffix : kLogSuffixes) {
      names.push_back(name_ + suffix);
      for (const std::string& copy : copies)
        names.push_back(AsideName(copy) + suffix);
    }
    return names;
  }

  absl::Status CopyFromHolder(int directory) const {
    const env::Descriptor from = OpenNotedDirectory(holder_, last_);
    absl::Status status;
    for (const std::string& name : PossibleNames()) {
      if (status.ok()) status = CopyLog(from.get(), directory, name);
    }
    return status;
  }

  // Returns true if the file may have been written after the log's allocation
  // had ended. That is unknown after a power failure. An imported file can have
  // an mtime in the future, and a change of owner sets only the ctime.
  bool HasChangedWithoutLog(const struct stat& file) const {
    const env::Descriptor control = env::OpenDirectoryAt(
        AT_FDCWD,
        ControlPath(launch_spec_.root, last_.allocation, launch_spec_.id.task));
    const auto record = ReadLastRecord(control.get());
    struct stat ended = {};
    return record.ok() && record->has_value() && (*record)->end.has_value() &&
           StatRegularFile(control.get(), absl::StrCat((*record)->attempt),
                           ended) &&
           std::min(absl::TimeFromTimespec(file.st_mtim),
                    absl::TimeFromTimespec(file.st_ctim)) >
               absl::TimeFromTimespec(ended.st_mtim);
  }

  // A rollback can bring an earlier container back, whose logs would then be
  // out of date. Without its note, it takes the logs over again.
  absl::Status RemoveFrom(const std::string& bundle) const {
    const std::string note = NoteIn(bundle);
    const LogNote earlier = LogNote::Read(note);
    if (earlier.copy.empty()) return absl::OkStatus();
    const env::Descriptor directory = OpenNotedDirectory(bundle, earlier);
    for (const std::string& name : PossibleNames())
      unlinkat(directory.get(), name.c_str(), 0);
    if (unlink(note.c_str()) == 0 &&
        syncfs(env::OpenDirectoryAt(AT_FDCWD, bundle).get()) == 0)
      return absl::OkStatus();
    return env::ErrnoStatus("remove", note, errno);
  }

  const LaunchSpec& launch_spec_;
  const std::string own_bundle_, key_, name_;
  const LogPath volume_;
  const std::string holder_;  // The bundle that has the logs.
  const LogNote last_;        // Its note.
};

}  // namespace

bool HasDatabaseLog(const LaunchSpec& launch_spec, const TaskMount& mount) {
  return DatabaseLogs(launch_spec, mount).Exist();
}

absl::Status ProvideDatabaseLogs(const LaunchSpec& launch_spec,
                                 const std::string& rootfs,
                                 const TaskMount& mount,
                                 const struct stat& file) {
  // The bundle has files such as /etc/hosts.
  if (LogPath(mount.source).parent_path() == BundlePath(launch_spec))
    return absl::OkStatus();
  const env::Descriptor root = FindInRoot(rootfs, "/");
  const env::Descriptor directory = env::OpenDirectoryAt(
      FindInRoot(rootfs, LogPath(mount.target).parent_path()).get(), ".");
  // A log in another volume is restored with that volume.
  if (!directory.ok() ||
      MountIdOfDirectory(directory) != MountIdOfDirectory(root))
    return absl::OkStatus();
  return DatabaseLogs(launch_spec, mount)
      .Provide(directory.get(), PathInContainer(root, directory), file);
}

}  // namespace jaco::agent
