#include "jaco/agent/volumes/chunk_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {

absl::StatusOr<DiskChunk> ReadChunk(const std::string& path, uint64_t offset,
                                    size_t bytes_max) {
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
  struct stat info = {};
  if (!file.ok() || fstat(file.get(), &info) != 0)
    return env::ErrnoStatus("read", path, errno);
  const auto size = static_cast<uint64_t>(info.st_size);
  if (offset > size) {
    return absl::OutOfRangeError(
        absl::StrCat("offset ", offset, " is beyond the disk's archive of ",
                     size, " bytes"));
  }
  const size_t wanted = std::min<uint64_t>(bytes_max, size - offset);
  lseek(file.get(), static_cast<off_t>(offset), SEEK_SET);
  std::string bytes = env::ReadRest(file.get(), wanted);
  if (bytes.size() != wanted) return env::ErrnoStatus("read", path, EIO);
  return DiskChunk{offset, std::move(bytes), offset + wanted == size};
}

absl::Status WriteChunk(const std::string& path, const DiskChunk& chunk) {
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND);
  struct stat info = {};
  if (!file.ok() || fstat(file.get(), &info) != 0)
    return env::ErrnoStatus("write", path, errno);
  if (chunk.offset > static_cast<uint64_t>(info.st_size)) {
    return absl::OutOfRangeError(absl::StrCat(
        "got a chunk at offset ", chunk.offset, ", expected ", info.st_size));
  }
  if (ftruncate(file.get(), static_cast<off_t>(chunk.offset)) != 0 ||
      !env::WriteAll(file.get(), chunk.bytes)) {
    return env::ErrnoStatus("write", path, errno);
  }
  return absl::OkStatus();
}

}  // namespace jaco::agent
