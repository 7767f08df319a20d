#include "jaco/jobs/runtime/bundle/task_mounts.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/isolation/image_root.h"
#include "jaco/jobs/isolation/mounts.h"
#include "jaco/jobs/isolation/network_share.h"
#include "jaco/jobs/isolation/store_files.h"

namespace jaco::env {
namespace {

using MountKind = TaskMount::Kind;

constexpr const char* kSystemDirectories[] = {"/dev", "/proc", "/sys"};
constexpr char kReadyFiles[] = "/ready";

absl::Status CannotMount(const TaskMount& mount, absl::string_view reason) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot mount ", mount.target, ": ", reason));
}

// A symlink could redirect runc's mounts to a directory that a task controls.
absl::Status MakeSystemDirectories(const std::string& rootfs) {
  for (const char* name : kSystemDirectories) {
    const std::string path = rootfs + name;
    if ((mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) ||
        !OpenDirectoryAt(AT_FDCWD, path).ok()) {
      return ErrnoStatus("create the task's", name, errno);
    }
  }
  return absl::OkStatus();
}

// Copies the image's files to `stage`, and gives the volume their owner. The
// copy gets the name kReadyFiles once it is durable.
absl::Status StageImageFiles(const std::string& rootfs, const TaskMount& mount,
                             const std::string& stage, int volume) {
  struct stat info = {};
  if (fstat(FindInRoot(rootfs, mount.target).get(), &info) != 0 ||
      !S_ISDIR(info.st_mode)) {
    return absl::OkStatus();
  }
  const std::string files = stage + "/files";
  for (const char* left : {"/draft", "/files"}) RemoveTree(stage + left);
  const absl::Status copied =
      CopyOutOfRoot(rootfs, mount.target, stage + "/draft", files);
  if (!copied.ok()) return copied;
  if (fchown(volume, info.st_uid, info.st_gid) != 0 ||
      fchmod(volume, info.st_mode & 07777) != 0) {
    return ErrnoStatus("change the owner of", mount.source, errno);
  }
  if (access(files.c_str(), F_OK) != 0) return absl::OkStatus();
  const Descriptor parent = OpenDirectoryAt(AT_FDCWD, stage);
  if (syncfs(parent.get()) != 0 ||
      rename(files.c_str(), (stage + kReadyFiles).c_str()) != 0 ||
      fsync(parent.get()) != 0) {
    return ErrnoStatus("sync", files, errno);
  }
  return absl::OkStatus();
}

// Moves the files in `from` to `volume`, except those that it already has.
absl::Status MoveIntoVolume(const std::string& from, int volume) {
  const Descriptor files = OpenDirectoryAt(AT_FDCWD, from);
  if (!files.ok()) return ErrnoStatus("open", from, errno);
  for (const std::string& name : NamesIn(files.get())) {
    if (renameat2(files.get(), name.c_str(), volume, name.c_str(),
                  RENAME_NOREPLACE) != 0 &&
        errno != EEXIST) {
      return ErrnoStatus("fill the volume with", name, errno);
    }
  }
  return fsync(volume) == 0 ? absl::OkStatus()
                            : ErrnoStatus("sync", "the volume", errno);
}

// Fills an empty volume from the image. The copy is made beside the volume,
// where no task can interfere, so a failed copy leaves the volume empty. If
// moving the copy is interrupted, the next call moves the rest.
absl::Status FillVolume(const std::string& rootfs, const TaskMount& mount) {
  const Descriptor volume = OpenDirectoryAt(AT_FDCWD, mount.source);
  std::string stage = mount.source;
  stage.insert(stage.rfind('/') + 1, ".fill-");
  const std::string ready = stage + kReadyFiles;
  const auto is_empty = [&] { return NamesIn(volume.get()).empty(); };
  const auto is_staged = [&] { return access(ready.c_str(), F_OK) == 0; };
  if (!volume.ok() || (!is_empty() && !is_staged())) return absl::OkStatus();
  const auto lock = LockDirectory(stage, LOCK_EX);
  if (!lock.ok()) return lock.status();
  absl::Status status;
  // Another task may have filled the volume while this one waited.
  if (is_empty() && !is_staged()) {
    status = StageImageFiles(rootfs, mount, stage, volume.get());
  }
  if (status.ok() && is_staged()) status = MoveIntoVolume(ready, volume.get());
  if (status.ok() || !is_staged()) RemoveTree(stage);
  return status;
}

absl::StatusOr<Descriptor> OpenMountSource(const TaskDirectory& home,
                                           const TaskMount& mount) {
  if (mount.kind == MountKind::kOwnFile) {
    auto found = home.Find(mount.source, mount.creates_source);
    if (found.ok()) MarkAsMounted(*found);
    return found;
  }
  Descriptor found = mount.creates_source
                         ? MakeInRoot("/", mount.source, /*is_directory=*/true)
                         : FindInRoot("/", mount.source);
  if (!found.ok()) return ErrnoStatus("open", mount.source, errno);
  return found;
}

absl::StatusOr<Descriptor> NewMountFor(const TaskDirectory& home,
                                       const TaskMount& mount) {
  uint32_t attributes = mount.read_only ? MOUNT_ATTR_RDONLY : 0;
  if (mount.kind != MountKind::kHostPath) {
    attributes |= MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;
  }
  if (mount.kind == MountKind::kFileSystem) {
    return NewShareMount(mount, attributes);
  }
  Descriptor tree;
  if (mount.kind == MountKind::kTmpfs) {
    tree = NewTmpfs(mount.tmpfs_bytes, mount.tmpfs_mode,
                    attributes | MOUNT_ATTR_NOEXEC);
  } else {
    const auto source = OpenMountSource(home, mount);
    if (!source.ok()) return source.status();
    tree = NewBindMount(*source, attributes,
                        absl::EndsWith(mount.propagation, "slave"));
  }
  if (!tree.ok()) return absl::UnknownError(ErrnoText(errno));
  return tree;
}

absl::Status MakeMount(const std::string& rootfs, const TaskDirectory& home,
                       const TaskMount& mount) {
  const auto tree = NewMountFor(home, mount);
  if (!tree.ok()) return CannotMount(mount, tree.status().message());
  struct stat source = {}, point = {}, root = {};
  fstat(tree->get(), &source);
  const Descriptor target =
      MakeInRoot(rootfs, mount.target, S_ISDIR(source.st_mode));
  if (!target.ok() || fstat(target.get(), &point) != 0 ||
      stat(rootfs.c_str(), &root) != 0) {
    return CannotMount(mount,
                       "cannot create the mount point: " + ErrnoText(errno));
  }
  if (point.st_dev == root.st_dev && point.st_ino == root.st_ino) {
    return CannotMount(mount, "it is the root directory");
  }
  if (S_ISDIR(source.st_mode) != S_ISDIR(point.st_mode)) {
    return CannotMount(mount,
                       S_ISDIR(point.st_mode)
                           ? "it is a directory, but the source is a file"
                           : "it is a file, but the source is a directory");
  }
  if (AttachMount(*tree, target)) return absl::OkStatus();
  return CannotMount(mount, ErrnoText(errno));
}

// Completes and checks `mount`, and fills its volume.
absl::Status PrepareMount(const std::string& rootfs, TaskMount& mount) {
  mount.target = NormalTarget(mount.target);
  if (mount.tmpfs_mode == 0) mount.tmpfs_mode = 01777;
  if (mount.propagation.empty()) mount.propagation = "rprivate";
  if (!absl::EndsWith(mount.propagation, "private") &&
      !absl::EndsWith(mount.propagation, "slave")) {
    return CannotMount(mount,
                       absl::StrCat("the propagation mode ", mount.propagation,
                                    " is not supported"));
  }
  const bool is_shm =
      mount.target == "/dev/shm" &&
      (mount.kind == MountKind::kVolume || mount.kind == MountKind::kTmpfs);
  if (IsSystemTarget(mount.target) && mount.kind != MountKind::kHostPath &&
      !is_shm) {
    return CannotMount(
        mount, "only host paths can be mounted in /dev, /proc and /sys");
  }
  // The token of a reader may lack permission to write to the volume.
  if (!mount.fills_from_image || mount.read_only ||
      mount.kind != MountKind::kVolume) {
    return absl::OkStatus();
  }
  const absl::Status filled = FillVolume(rootfs, mount);
  return filled.ok() ? filled : CannotMount(mount, filled.message());
}

}  // namespace

bool IsSystemTarget(const std::string& target) {
  return std::ranges::any_of(kSystemDirectories, [&](const char* top) {
    return absl::StartsWith(target + "/", absl::StrCat(top, "/"));
  });
}

std::string NormalTarget(const std::string& path) {
  std::vector<std::string> names;
  for (const std::string& name :
       ComponentsOfPath(path.substr(0, path.find('\0')))) {
    if (name != "..") {
      names.push_back(name);
    } else if (!names.empty()) {
      names.pop_back();
    }
  }
  return "/" + absl::StrJoin(names, "/");
}

absl::StatusOr<std::vector<TaskMount>> MountIntoRoot(
    const std::string& rootfs, const TaskDirectory& home,
    std::vector<TaskMount> mounts) {
  absl::Status status = MakeSystemDirectories(rootfs);
  std::multimap<std::string, const TaskMount*> by_target;
  for (TaskMount& mount : mounts) {
    if (status.ok()) status = PrepareMount(rootfs, mount);
    by_target.emplace(mount.target, &mount);
  }
  std::vector<TaskMount> left;
  for (const auto& [target, mount] : by_target) {
    if (IsSystemTarget(target)) {
      left.push_back(*mount);
    } else if (status.ok()) {
      status = MakeMount(rootfs, home, *mount);
    }
  }
  if (!status.ok()) return status;
  return left;
}

}  // namespace jaco::env
