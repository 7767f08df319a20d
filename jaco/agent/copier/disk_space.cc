#include "jaco/agent/copier/disk_space.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/mount_notes.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent::copier {

uint64_t FreeBytes(const std::string& path) {
  constexpr uint64_t kReserveBytesMax = uint64_t{1} << 30;
  struct statvfs disk = {};
  // Some network file systems report no size.
  if (statvfs(path.c_str(), &disk) != 0 || disk.f_blocks == 0)
    return UINT64_MAX;
  const uint64_t available = uint64_t{disk.f_bavail} * disk.f_frsize;
  return available - std::min({available, kReserveBytesMax,
                               uint64_t{disk.f_blocks} * disk.f_frsize / 50});
}

absl::Status CheckSpace(const Worker& worker, const std::string& path,
                        uint64_t bytes) {
  const uint64_t available = FreeBytes(path);
  if (available > bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "not enough disk space on node ", worker.order().node_name(), ": ",
      bytes == 0 ? "the disk is almost full"
                 : absl::StrCat("the copy needs ", (bytes >> 20) + 1,
                                " MiB, and ", available >> 20, " MiB are free"),
      " in ", path));
}

absl::Status SyncDisk(const std::string& path) {
  const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, path + "/.");
  if (directory.ok() && syncfs(directory.get()) == 0) return absl::OkStatus();
  return env::ErrnoStatus("sync", path, errno);
}

absl::Status ReplaceDirectory(const std::string& from, const std::string& to) {
  if (!env::OpenDirectoryAt(AT_FDCWD, from).ok())
    return env::ErrnoStatus("open the copy", from, errno);
  for (const std::string& name : NamesInPath(to))
    RemoveTree(absl::StrCat(to, "/", name));
  if (rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return env::ErrnoStatus("replace", to, errno);
}

absl::Status CheckMounted(const Worker& worker,
                          const std::vector<std::string>& directories) {
  const StorageOptions options = {worker.order().root(),
                                  worker.order().volume_dir()};
  absl::Status status = CheckDiskOfVolumes(options);
  for (const std::string& directory : directories) {
    if (status.ok()) status = CheckDiskOfVolume(options, directory);
  }
  if (status.ok()) return status;
  return {status.code(), absl::StrCat("on node ", worker.order().node_name(),
                                      ", ", status.message())};
}

}  // namespace jaco::agent::copier
