#include "jaco/agent/volumes/volume_dirs.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/mount_notes.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// Holds an empty directory for each volume that this node has had.
constexpr char kKnownVolumes[] = "/known-volumes";

// This exceeds the depth from which RemoveTree moves directories to the top, so
// repeated attempts reach every file.
constexpr int kUnprotectDepthMax = 64;

// Names that begin with a dot are reserved for unfinished operations.
absl::Status CheckVolumeId(const std::string& id) {
  if (IsPlainName(id) && id[0] != '.') return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("invalid volume ID \"", id, "\""));
}

bool SyncDirectory(const std::string& path) {
  const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  return directory.ok() && fsync(directory.get()) == 0;
}

absl::Status CreateVolumeDir(const std::string& parent,
                             const VolumeSpec& volume) {
  const std::string path = absl::StrCat(parent, "/", volume.id);
  const std::string draft = parent + "/.new";
  // The parent is private, because containers may leave setuid files below it.
  absl::Status status = MakePrivateDirectory(parent);
  if (status.ok()) status = MakePrivateDirectory(draft);
  if (!status.ok()) return status;
  if ((geteuid() == 0 && chown(draft.c_str(), volume.uid, volume.gid) != 0) ||
      chmod(draft.c_str(), volume.mode) != 0 ||
      rename(draft.c_str(), path.c_str()) != 0 || !SyncDirectory(parent) ||
      !SyncDirectory(parent + "/..")) {
    return env::ErrnoStatus("create the volume", path, errno);
  }
  return absl::OkStatus();
}

// Clears the immutable and append-only flags of a file, and of `depth` levels
// below it. Follows no symlink, and enters no other mount. A file with other
// hard links is removed at once, so that those can keep their flags.
void Unprotect(int parent, const std::string& name, int depth) {
  constexpr int kProtections = FS_IMMUTABLE_FL | FS_APPEND_FL;
  struct stat info = {};
  if (fstatat(parent, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0 ||
      (!S_ISREG(info.st_mode) && !S_ISDIR(info.st_mode)))
    return;
  const open_how how = {.flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC,
                        .resolve = RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS};
  const env::Descriptor file(static_cast<int>(
      syscall(SYS_openat2, parent, name.c_str(), &how, sizeof(how))));
  int flags = 0;
  if (!file.ok() || ioctl(file.get(), FS_IOC_GETFLAGS, &flags) != 0) return;
  const int cleared = flags & ~kProtections;
  if (cleared != flags) ioctl(file.get(), FS_IOC_SETFLAGS, &cleared);
  if (cleared != flags && S_ISREG(info.st_mode) && info.st_nlink > 1) {
    unlinkat(parent, name.c_str(), 0);
    ioctl(file.get(), FS_IOC_SETFLAGS, &flags);
  }
  if (!S_ISDIR(info.st_mode) || depth == 0) return;
  for (const std::string& child : env::NamesIn(file.get()))
    Unprotect(file.get(), child, depth - 1);
}

bool EraseVolumeFiles(const std::string& parent, const std::string& name) {
  const std::string path = absl::StrCat(parent, "/", name);
  if (RemoveTree(path)) return true;
  Unprotect(env::OpenDirectoryAt(AT_FDCWD, parent + "/.").get(), name,
            kUnprotectDepthMax);
  return RemoveTree(path);
}

}  // namespace

absl::Status MakeVolumeDir(const StorageOptions& options,
                           const VolumeSpec& volume) {
  absl::Status status = CheckVolumeId(volume.id);
  if (status.ok()) status = CheckDiskOfVolumes(options);
  if (status.ok()) status = CheckDiskOfVolume(options, volume.id);
  if (!status.ok()) return status;
  const std::string path = absl::StrCat(options.volume_dir, "/", volume.id);
  const std::string known = options.root + kKnownVolumes;
  const std::string mark = absl::StrCat(known, "/", volume.id);
  if (access(path.c_str(), F_OK) != 0) {
    if (access(mark.c_str(), F_OK) == 0) {
      return absl::FailedPreconditionError(absl::StrCat(
          path, " is missing; mount its disk, or create it to start empty"));
    }
    status = CreateVolumeDir(options.volume_dir, volume);
  }
  if (status.ok()) status = MakePrivateDirectory(known);
  return status.ok() ? MakePrivateDirectory(mark) : status;
}

absl::Status DeleteVolumeDir(const StorageOptions& options,
                             const std::string& id) {
  if (const absl::Status valid = CheckVolumeId(id); !valid.ok()) return valid;
  const std::string& parent = options.volume_dir;
  const std::string path = absl::StrCat(parent, "/", id);
  const std::string deleted = kErasedVolumePrefix + id;
  bool is_gone =
      RemoveTree(absl::StrCat(options.root, kKnownVolumes, "/", id)) &&
      RemoveTree(absl::StrCat(parent, "/.fill-", id)) &&
      EraseVolumeFiles(parent, deleted);
  if (is_gone) {
    Unprotect(env::OpenDirectoryAt(AT_FDCWD, parent + "/.").get(), id, 0);
    is_gone =
        rename(path.c_str(), absl::StrCat(parent, "/", deleted).c_str()) == 0
            ? SyncDirectory(parent) && EraseVolumeFiles(parent, deleted)
            : errno == ENOENT;
  }
  is_gone = is_gone && RemoveTree(absl::StrCat(parent, "/.label-", id)) &&
            RemoveTree(MountNoteOf(options, id));
  return is_gone ? absl::OkStatus()
                 : env::ErrnoStatus("delete the volume", path, errno);
}

}  // namespace jaco::agent
