#include "jaco/env/posix/posix_file_system.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/env/disk.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/direct_file.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/space_reclaimer.h"

namespace jaco::env {
namespace {

// Repeats `call` while a signal interrupts it; returns its result.
template <typename Call>
auto Uninterrupted(Call call) {
  auto result = call();
  while (result == -1 && errno == EINTR) result = call();
  return result;
}

absl::StatusOr<Descriptor> OpenDescriptor(const std::string& path, int flags) {
  Descriptor fd(Uninterrupted(
      [&] { return open(path.c_str(), flags | O_CLOEXEC, 0600); }));
  if (fd.get() < 0) return ErrnoStatus("open", path, errno);
  return fd;
}

bool OverwritesInPlace(const Descriptor& fd) {
  struct statfs info = {};
  return fstatfs(fd.get(), &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC);
}

// On ext4, an allocation that fails first takes all free blocks, which makes
// concurrent writes to other files fail too.
bool WouldExhaustExt4(const Descriptor& fd, uint64_t bytes) {
  struct statfs info = {};
  if (fstatfs(fd.get(), &info) != 0 || info.f_type != EXT4_SUPER_MAGIC) {
    return false;
  }
  const uint64_t blocks = geteuid() == 0 ? info.f_bfree : info.f_bavail;
  return bytes > blocks * static_cast<uint64_t>(info.f_bsize);
}

class PosixFile final : public DirectFile {
 public:
  PosixFile(Descriptor fd, std::string path,
            PosixFileSystem::SyncObserver observer)
      : observer_(std::move(observer)),
        fd_(std::move(fd)),
        path_(std::move(path)) {}
  ~PosixFile() override { SpaceReclaimer::Shared().Close(std::move(fd_)); }

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size,
                                char* out) override {
    EndDirect();
    size_t done = 0;
    while (done < size) {
      const ssize_t n = Uninterrupted([&] {
        return pread(fd_.get(), out + done, size - done,
                     static_cast<off_t>(offset + done));
      });
      if (n < 0) return ErrnoStatus("read", path_, errno);
      if (n == 0) break;
      done += static_cast<size_t>(n);
    }
    return done;
  }

  absl::Status WriteAt(uint64_t offset, absl::string_view data) override {
    EndDirect();
    StartWriteback();
    dirty_bytes_ += data.size();
    WriteZerosAhead(offset + data.size(), data.size());
    while (!data.empty()) {
      const ssize_t n = Uninterrupted([&] {
        return pwrite(fd_.get(), data.data(), data.size(),
                      static_cast<off_t>(offset));
      });
      if (n < 0) return ErrnoStatus("write", path_, errno);
      data.remove_prefix(static_cast<size_t>(n));
      offset += static_cast<uint64_t>(n);
    }
    return absl::OkStatus();
  }

  absl::Status Sync() override {
    dirty_bytes_ = 0;
    if (!allows_direct_.has_value()) allows_direct_ = OverwritesInPlace(fd_);
    const auto began = std::chrono::steady_clock::now();
    absl::Status status =
        Result("sync", Uninterrupted([&] { return fdatasync(fd_.get()); }));
    const std::chrono::nanoseconds taken =
        std::chrono::steady_clock::now() - began;
    if (observer_ != nullptr) observer_(path_, Nanoseconds(taken.count()));
    return status;
  }

  absl::Status Truncate(uint64_t size) override {
    untouched_end_ = 0;
    return Result("truncate", Uninterrupted([&] {
                    return ftruncate(fd_.get(), static_cast<off_t>(size));
                  }));
  }

  absl::Status Preallocate(uint64_t size) override {
    if (size == 0) return absl::OkStatus();
    const uint64_t before = Size().value_or(size);
    if (size > before && WouldExhaustExt4(fd_, size - before)) {
      return ErrnoStatus("preallocate", path_, ENOSPC);
    }
    int error = EINTR;  // Returned, not left in errno.
    while (error == EINTR) {
      error = posix_fallocate(fd_.get(), 0, static_cast<off_t>(size));
    }
    if (error != 0) return ErrnoStatus("preallocate", path_, error);
    if (OverwritesInPlace(fd_)) {
      untouched_ = before;
      untouched_end_ = size;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> Size() override {
    struct stat info = {};
    if (fstat(fd_.get(), &info) != 0) {
      return ErrnoStatus("stat", path_, errno);
    }
    return static_cast<uint64_t>(info.st_size);
  }

  // A write in progress keeps the file open, and so keeps the lock that
  // AwaitAppends waits for.
  std::optional<Target> BeginDirect(uint64_t end, uint64_t file_size) override {
    constexpr uint64_t kBlock = LogAppend::kBlockBytes;
    end = (end + kBlock - 1) / kBlock * kBlock;
    if (allows_direct_ != true || end > file_size) return std::nullopt;
    is_direct_ = is_direct_ || (flock(fd_.get(), LOCK_EX | LOCK_NB) == 0 &&
                                fcntl(fd_.get(), F_SETFL, O_DIRECT) == 0);
    if (!is_direct_) return std::nullopt;
    if (end > untouched_) {
      end = std::min(end + kZerosAheadBytes, file_size / kBlock * kBlock);
      untouched_ = end;
    }
    return Target{fd_.get(), end};
  }

  const std::string& path() const override { return path_; }

 private:
  void EndDirect() {
    if (!is_direct_) return;
    is_direct_ = false;
    fcntl(fd_.get(), F_SETFL, 0);
    flock(fd_.get(), LOCK_UN);
  }

  absl::Status Result(absl::string_view operation, int result) const {
    return result == 0 ? absl::OkStatus()
                       : ErrnoStatus(operation, path_, errno);
  }

  // Sends a large file to the disk while it is being written. Otherwise its
  // sync would queue all of it at once, and the log's syncs would wait behind
  // that. Errors are left for Sync to report.
  void StartWriteback() {
    constexpr size_t kDirtyBytesMax = size_t{512} << 10;
    if (dirty_bytes_ < kDirtyBytesMax) return;
    dirty_bytes_ = 0;
    sync_file_range(fd_.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
  }

  // The first write to a preallocated block makes a sync write metadata, too,
  // which doubles its time. Small writes share that: one of them has zeros
  // written behind its `end`, where there are zeros anyway.
  void WriteZerosAhead(uint64_t end, size_t size) {
    static constexpr char kPage[4096] = {};
    if (end <= untouched_) return;
    untouched_ = (end + sizeof(kPage) - 1) / sizeof(kPage) * sizeof(kPage);
    if (size > kZerosAheadBytes / 4) return;
    const uint64_t until =
        std::min(untouched_ + kZerosAheadBytes, untouched_end_);
    // A larger write would get larger pages, which each sync goes through.
    for (; untouched_ + sizeof(kPage) <= until; untouched_ += sizeof(kPage)) {
      if (pwrite(fd_.get(), kPage, sizeof(kPage),
                 static_cast<off_t>(untouched_)) < 0)
        return;
    }
  }

  const PosixFileSystem::SyncObserver observer_;
  Descriptor fd_;
  std::string path_;
  size_t dirty_bytes_ = 0;
  std::optional<bool> allows_direct_;  // Known after the first sync.
  bool is_direct_ = false;
  // This range was preallocated, and nothing was written there since.
  uint64_t untouched_ = 0;
  uint64_t untouched_end_ = 0;
};

// flock locks belong to the open file description, so that a second Lock
// conflicts also within this process; the kernel frees them when we die.
class PosixFileLock final : public FileLock {
 public:
  explicit PosixFileLock(Descriptor fd) : fd_(std::move(fd)) {}

 private:
  Descriptor fd_;
};

int FlagsOf(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY;
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT | O_EXCL;
    case OpenMode::kCreateTruncate:
      return O_RDWR | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

absl::Status PathResult(absl::string_view operation, absl::string_view path,
                        int result) {
  return result == 0 ? absl::OkStatus() : ErrnoStatus(operation, path, errno);
}

}  // namespace

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::Open(
    absl::string_view path, OpenMode mode) {
  std::string name(path);
  auto fd = OpenDescriptor(name, FlagsOf(mode));
  if (!fd.ok()) return fd.status();
  return std::make_unique<PosixFile>(*std::move(fd), std::move(name),
                                     observer_);
}

absl::Status PosixFileSystem::Rename(absl::string_view from,
                                     absl::string_view to) {
  const std::string source(from), target(to);
  return PathResult("rename", from, rename(source.c_str(), target.c_str()));
}

absl::Status PosixFileSystem::Remove(absl::string_view path) {
  const std::string name(path);
  Descriptor file(open(name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  absl::Status status = PathResult("remove", path, unlink(name.c_str()));
  SpaceReclaimer::Shared().Close(std::move(file));
  return status;
}

absl::StatusOr<bool> PosixFileSystem::Exists(absl::string_view path) {
  struct stat info = {};
  if (stat(std::string(path).c_str(), &info) == 0) return true;
  if (errno == ENOENT) return false;
  return ErrnoStatus("stat", path, errno);
}

absl::StatusOr<uint64_t> PosixFileSystem::FileSize(absl::string_view path) {
  struct stat info = {};
  if (stat(std::string(path).c_str(), &info) != 0) {
    return ErrnoStatus("stat", path, errno);
  }
  return static_cast<uint64_t>(info.st_size);
}

absl::Status PosixFileSystem::CreateDirectory(absl::string_view path) {
  const std::string name(path);
  if (mkdir(name.c_str(), 0700) == 0) return absl::OkStatus();
  const int error = errno;
  struct stat info = {};
  if (error == EEXIST && stat(name.c_str(), &info) == 0 &&
      S_ISDIR(info.st_mode)) {
    return absl::OkStatus();
  }
  return ErrnoStatus("create directory", path, error);
}

absl::Status PosixFileSystem::RemoveDirectory(absl::string_view path) {
  return PathResult("remove directory", path, rmdir(std::string(path).c_str()));
}

absl::StatusOr<std::vector<std::string>> PosixFileSystem::List(
    absl::string_view directory) {
  const std::string name(directory);
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(opendir(name.c_str()),
                                                   closedir);
  if (stream == nullptr) return ErrnoStatus("list", directory, errno);
  std::vector<std::string> names;
  errno = 0;  // How readdir tells an error from the end.
  while (const dirent* entry = readdir(stream.get())) {
    const absl::string_view found = entry->d_name;
    if (found != "." && found != "..") names.emplace_back(found);
  }
  if (errno != 0) return ErrnoStatus("list", directory, errno);
  std::sort(names.begin(), names.end());
  return names;
}

absl::Status PosixFileSystem::SyncDirectory(absl::string_view directory) {
  const auto fd =
      OpenDescriptor(std::string(directory), O_RDONLY | O_DIRECTORY);
  if (!fd.ok()) return fd.status();
  return PathResult("sync directory", directory,
                    Uninterrupted([&] { return fsync(fd->get()); }));
}

absl::StatusOr<std::unique_ptr<FileLock>> PosixFileSystem::Lock(
    absl::string_view path) {
  auto fd = OpenDescriptor(std::string(path), O_RDWR | O_CREAT);
  if (!fd.ok()) return fd.status();
  if (Uninterrupted([&] { return flock(fd->get(), LOCK_EX | LOCK_NB); }) != 0) {
    return ErrnoStatus("lock", path, errno);
  }
  return std::make_unique<PosixFileLock>(*std::move(fd));
}

absl::Status PosixFileSystem::AwaitAppends(absl::string_view directory) {
  const auto names = List(directory);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(directory, "/", name);
    const auto fd = OpenDescriptor(path, O_RDONLY | O_NONBLOCK);
    // The caller gets the same error if it needs the file.
    if (!fd.ok() || !OverwritesInPlace(*fd)) continue;
    if (Uninterrupted([&] { return flock(fd->get(), LOCK_SH); }) != 0) {
      return ErrnoStatus("lock", path, errno);
    }
  }
  return absl::OkStatus();
}

}  // namespace jaco::env
