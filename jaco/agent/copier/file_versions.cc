#include "jaco/agent/copier/file_versions.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent::copier {
namespace {

constexpr size_t kListedPathBytesMax = 4095;
constexpr size_t kVersionFileBytesMax = size_t{1} << 30;
constexpr uint64_t kStatBlockBytes = 512;

class FileLister {
 public:
  FileLister(const std::string& root, int64_t settled_ns,
             absl::FunctionRef<absl::Status(const ListedFile&)> visit)
      : root_(root),
        settled_ns_(HasReliableCtime(root) ? settled_ns : 0),
        visit_(visit) {}

  absl::Status Visit(int parent, const std::string& name,
                     const std::string& path) {
    ListedFile file = {.parent = parent, .name = name};
    if (path.size() > kListedPathBytesMax) return Failure(path, ENAMETOOLONG);
    if (fstatat(parent, name.c_str(), &file.info, AT_SYMLINK_NOFOLLOW) != 0)
      return Failure(path, errno);
    if (path.empty()) device_ = file.info.st_dev;
    file.entry = EntryOf(path, file.info);
    const absl::Status status = visit_(file);
    if (!status.ok() || !S_ISDIR(file.info.st_mode)) return status;
    env::Descriptor directory = env::OpenDirectoryAt(parent, name);
    DIR* const stream = directory.ok() ? fdopendir(directory.get()) : nullptr;
    if (stream == nullptr) return Failure(path, errno);
    const absl::Cleanup close_stream = [stream] { closedir(stream); };
    return VisitChildren(directory.Release(), stream, path);
  }

 private:
  absl::Status VisitChildren(int directory, DIR* stream,
                             const std::string& path) {
    absl::Status status;
    while (status.ok()) {
      errno = 0;
      const dirent* const child = readdir(stream);
      if (child == nullptr) return errno == 0 ? status : Failure(path, errno);
      const std::string name = child->d_name;
      if (name == "." || name == "..") continue;
      status = Visit(directory, name,
                     absl::StrCat(path, path.empty() ? "" : "/", name));
    }
    return status;
  }

  // A file that vanishes is listed with a version that no copy holds, because
  // its parent may have been listed before the change.
  absl::Status Failure(const std::string& path, int error) const {
    if (path.empty() || (error != ENOENT && error != ENOTDIR && error != ELOOP))
      return env::ErrnoStatus("read", absl::StrCat(root_, "/", path), error);
    ListedFile vanished;
    vanished.entry.set_path(path);
    return visit_(vanished);
  }

  FileEntry EntryOf(const std::string& path, const struct stat& info) const {
    FileEntry entry;
    entry.set_path(path);
    entry.set_version(
        Murmur3(
            absl::StrCat(root_, "/", path, "/", info.st_ino, " ", info.st_size,
                         " ", info.st_mtim.tv_sec, " ", info.st_mtim.tv_nsec,
                         " ", info.st_ctim.tv_sec, " ", info.st_ctim.tv_nsec),
            {})
            .low);
    entry.set_is_settled(
        info.st_dev == device_ &&
        absl::ToUnixNanos(absl::TimeFromTimespec(info.st_ctim)) < settled_ns_);
    const uint64_t links =
        S_ISDIR(info.st_mode) ? 1 : std::max<uint64_t>(1, info.st_nlink);
    if (S_ISREG(info.st_mode))
      entry.set_bytes(static_cast<uint64_t>(info.st_size) / links);
    entry.set_disk_bytes(static_cast<uint64_t>(info.st_blocks) *
                         kStatBlockBytes / links);
    entry.set_mtime_seconds(info.st_mtim.tv_sec);
    entry.set_has_other_owner(info.st_uid != user_);
    return entry;
  }

  const std::string& root_;
  const int64_t settled_ns_;
  const absl::FunctionRef<absl::Status(const ListedFile&)> visit_;
  const uid_t user_ = geteuid();
  dev_t device_ = 0;
};

}  // namespace

bool HasReliableCtime(const std::string& path) {
  struct statfs disk = {};
  struct stat info = {};
  if (statfs(path.c_str(), &disk) != 0 || stat(path.c_str(), &info) != 0)
    return false;
  const auto type = static_cast<uint32_t>(disk.f_type);
  return info.st_ctim.tv_nsec != 0 &&
         (type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC ||
          type == BTRFS_SUPER_MAGIC);
}

absl::StatusOr<int64_t> FlushVolumes(const std::vector<std::string>& paths) {
  const int64_t now = absl::GetCurrentTimeNanos();
  for (const std::string& path : paths) {
    if (const absl::Status synced = SyncDisk(path); !synced.ok()) return synced;
  }
  return now - kSettleTime.nanoseconds();
}

absl::Status ListFiles(
    const std::string& path, int64_t settled_ns,
    absl::FunctionRef<absl::Status(const ListedFile&)> visit) {
  return FileLister(path, settled_ns, visit).Visit(AT_FDCWD, path + "/.", "");
}

absl::StatusOr<uint64_t> DigestOf(const std::vector<std::string>& paths) {
  uint64_t digest = 0;
  for (const std::string& path : paths) {
    const absl::Status status = ListFiles(path, 0, [&](const ListedFile& file) {
      digest += file.entry.version();
      return absl::OkStatus();
    });
    if (!status.ok()) return status;
  }
  return digest;
}

VersionSet::VersionSet(std::vector<uint64_t> versions)
    : versions_(std::move(versions)) {
  absl::c_sort(versions_);
}

VersionSet VersionSet::Load(const std::string& path) {
  const std::string bytes =
      env::ReadAt(AT_FDCWD, path, kVersionFileBytesMax).value_or("");
  std::vector<uint64_t> versions(bytes.size() / sizeof(uint64_t));
  if (!versions.empty())
    memcpy(versions.data(), bytes.data(), versions.size() * sizeof(uint64_t));
  return VersionSet(std::move(versions));
}

void VersionSet::Save(const std::string& path) const {
  ReplaceContents(path, {reinterpret_cast<const char*>(versions_.data()),
                         versions_.size() * sizeof(uint64_t)})
      .IgnoreError();
}

bool VersionSet::Has(uint64_t version) const {
  return version != 0 && std::ranges::binary_search(versions_, version);
}

absl::StatusOr<uint64_t> InvalidateCopy(const std::string& copy,
                                        const FileEntry& changed,
                                        bool in_place) {
  const std::vector<std::string> names = absl::StrSplit(changed.path(), '/');
  if (absl::c_linear_search(names, "..") ||
      absl::StrContains(changed.path(), '\0'))
    return absl::InvalidArgumentError("the other node listed an invalid path");
  env::Descriptor parent = env::OpenDirectoryAt(AT_FDCWD, copy);
  for (size_t i = 0; parent.ok() && i + 1 < names.size(); ++i)
    parent = env::OpenDirectoryAt(parent.get(), names[i]);
  const char* const name = names.back().c_str();
  struct stat info = {};
  if (!parent.ok() ||
      fstatat(parent.get(), name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
    if (errno == ENOENT || errno == ENOTDIR || errno == ELOOP) return 0;
    return env::ErrnoStatus("read the copy of", changed.path(), errno);
  }
  if (S_ISDIR(info.st_mode)) return 0;
  const bool looks_same = info.st_mtim.tv_sec == changed.mtime_seconds();
  int result = 0;
  if (info.st_nlink > 1 || (geteuid() != 0 && (info.st_mode & S_IWUSR) == 0)) {
    // Without root, this needs a writable parent. rsync restores its mode.
    if (geteuid() != 0) fchmod(parent.get(), 0700);
    if (looks_same || in_place) result = unlinkat(parent.get(), name, 0);
  } else if (looks_same) {
    const timespec times[] = {{0, UTIME_OMIT},
                              {changed.mtime_seconds() ^ 2, 0}};
    result = utimensat(parent.get(), name, times, AT_SYMLINK_NOFOLLOW);
  }
  if (result != 0)
    return env::ErrnoStatus("update the copy of", changed.path(), errno);
  return static_cast<uint64_t>(info.st_blocks) * kStatBlockBytes;
}

}  // namespace jaco::agent::copier
