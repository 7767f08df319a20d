#include "jaco/agent/volumes/volume_dirs.h"

#include <fcntl.h>
#include <sys/stat.h>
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
  const std::string deleted = absl::StrCat(parent, "/.deleted-", id);
  bool is_gone =
      RemoveTree(absl::StrCat(options.root, kKnownVolumes, "/", id)) &&
      RemoveTree(absl::StrCat(parent, "/.fill-", id)) && RemoveTree(deleted);
  if (is_gone) {
    is_gone = rename(path.c_str(), deleted.c_str()) == 0
                  ? SyncDirectory(parent) && RemoveTree(deleted)
                  : errno == ENOENT;
  }
  is_gone = is_gone && RemoveTree(absl::StrCat(parent, "/.label-", id)) &&
            RemoveTree(MountNoteOf(options, id));
  return is_gone ? absl::OkStatus()
                 : env::ErrnoStatus("delete the volume", path, errno);
}

}  // namespace jaco::agent
