#include "jaco/agent/copier/disk_space.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/mount_notes.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent::copier {
namespace {

constexpr size_t kHoleBlockBytes = 4096;
constexpr size_t kHoleReadBytes = 1 << 20;

// Frees the blocks of zeros in `bytes`, which the file has at `offset`. Returns
// false if the file system refuses.
bool PunchZeros(int file, off_t offset, absl::string_view bytes) {
  while (bytes.size() >= kHoleBlockBytes) {
    size_t zeros = std::min(bytes.find_first_not_of('\0'), bytes.size());
    zeros -= zeros % kHoleBlockBytes;
    if (zeros > 0 && fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                               offset, static_cast<off_t>(zeros)) != 0)
      return false;
    const size_t step = std::max(zeros, kHoleBlockBytes);
    bytes.remove_prefix(step);
    offset += static_cast<off_t>(step);
  }
  return true;
}

void PunchFile(const Worker& worker, const ListedFile& listed,
               std::string& buffer) {
  const env::Descriptor file =
      env::OpenRegularAt(listed.parent, listed.name, O_RDWR);
  // Like any write, a new hole would take away a program's privileges.
  if (!file.ok() || (listed.info.st_mode & (S_ISUID | S_ISGID)) != 0 ||
      fgetxattr(file.get(), "security.capability", nullptr, 0) >= 0)
    return;
  off_t offset = lseek(file.get(), 0, SEEK_DATA);
  while (offset >= 0 && worker.Sleep(Duration()).ok()) {
    const ssize_t size =
        pread(file.get(), buffer.data(), buffer.size(), offset);
    if (size <= 0 || !PunchZeros(file.get(), offset,
                                 {buffer.data(), static_cast<size_t>(size)}))
      break;
    offset = lseek(file.get(), offset + size, SEEK_DATA);
  }
  const timespec times[] = {listed.info.st_atim, listed.info.st_mtim};
  futimens(file.get(), times);
}

}  // namespace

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

absl::Status PunchHoles(const Worker& worker, const std::string& path) {
  std::string buffer(kHoleReadBytes, '\0');
  const absl::Status status = ListFiles(path, 0, [&](const ListedFile& file) {
    if (S_ISREG(file.info.st_mode)) PunchFile(worker, file, buffer);
    return worker.Sleep(Duration());
  });
  return absl::IsCancelled(status) ? status : absl::OkStatus();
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
