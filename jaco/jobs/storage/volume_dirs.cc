#include "jaco/jobs/storage/volume_dirs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/isolation/store_files.h"

namespace jaco::env {
namespace {

// Names that begin with a dot are reserved for unfinished operations.
absl::Status CheckVolumeId(const std::string& id) {
  if (IsPlainName(id) && id[0] != '.') return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("invalid volume ID \"", id, "\""));
}

bool SyncDirectory(const std::string& path) {
  const Descriptor directory = OpenDirectoryAt(AT_FDCWD, path + "/.");
  return directory.ok() && fsync(directory.get()) == 0;
}

}  // namespace

absl::Status MakeVolumeDir(const std::string& parent,
                           const VolumeSpec& volume) {
  const std::string path = absl::StrCat(parent, "/", volume.id);
  const std::string draft = parent + "/.new";
  absl::Status status = CheckVolumeId(volume.id);
  if (!status.ok() || access(path.c_str(), F_OK) == 0) return status;
  // The parent is private, because containers may leave setuid files below it.
  status = MakePrivateDirectory(parent);
  if (status.ok()) status = MakePrivateDirectory(draft);
  if (!status.ok()) return status;
  if ((geteuid() == 0 && chown(draft.c_str(), volume.uid, volume.gid) != 0) ||
      chmod(draft.c_str(), volume.mode) != 0 ||
      rename(draft.c_str(), path.c_str()) != 0 || !SyncDirectory(parent) ||
      !SyncDirectory(parent + "/..")) {
    return ErrnoStatus("create the volume", path, errno);
  }
  return absl::OkStatus();
}

absl::Status DeleteVolumeDir(const std::string& parent, const std::string& id) {
  if (const absl::Status valid = CheckVolumeId(id); !valid.ok()) return valid;
  const std::string path = absl::StrCat(parent, "/", id);
  const std::string deleted = absl::StrCat(parent, "/.deleted-", id);
  bool is_gone = RemoveTree(deleted);
  if (is_gone) {
    is_gone = rename(path.c_str(), deleted.c_str()) == 0
                  ? SyncDirectory(parent) && RemoveTree(deleted)
                  : errno == ENOENT;
  }
  return is_gone ? absl::OkStatus()
                 : ErrnoStatus("delete the volume", path, errno);
}

}  // namespace jaco::env
