#include "jaco/jobs/isolation/store_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "jaco/env/posix/errno_status.h"

namespace jaco::env {
namespace {

constexpr size_t kStoreFileBytesMax = 32 << 20;
constexpr int kLockTriesMax = 10'000;

}  // namespace

std::string ReadOrEmpty(const std::string& path) {
  const Descriptor file = OpenRegularAt(AT_FDCWD, path, O_RDONLY);
  return file.ok() ? ReadRest(file.get(), kStoreFileBytesMax) : "";
}

absl::Status ReplaceContents(const std::string& path, absl::string_view text) {
  const std::string draft = path + ".new";
  const Descriptor file =
      OpenRegularAt(AT_FDCWD, draft, O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (file.ok() && WriteAll(file.get(), text) &&
      rename(draft.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }
  const absl::Status status = ErrnoStatus("write", path, errno);
  unlink(draft.c_str());
  return status;
}

std::vector<std::string> NamesInPath(const std::string& path) {
  return NamesIn(OpenDirectoryAt(AT_FDCWD, path + "/.").get());
}

absl::Status MakePrivateDirectory(const std::string& path) {
  if (mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) {
    return absl::OkStatus();
  }
  return ErrnoStatus("create", path, errno);
}

bool LockExisting(const Descriptor& directory, int kind) {
  struct stat info = {};
  return flock(directory.get(), kind) == 0 &&
         fstat(directory.get(), &info) == 0 && info.st_nlink > 0;
}

absl::StatusOr<Descriptor> LockDirectory(const std::string& path, int kind) {
  for (int i = 0; i < kLockTriesMax; ++i) {
    const absl::Status made = MakePrivateDirectory(path);
    if (!made.ok()) return made;
    Descriptor lock = OpenDirectoryAt(AT_FDCWD, path);
    if (lock.ok() && LockExisting(lock, kind)) return lock;
  }
  return absl::UnknownError(ErrnoStatus("lock", path, errno).message());
}

}  // namespace jaco::env
