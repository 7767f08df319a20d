#include "jaco/cmd/sim/system/tracer/disk_mirror.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"
#include "jaco/cmd/sim/system/tracer/sandbox_root.h"

namespace jaco::sim {
namespace {

constexpr size_t kMirrorPageBytes = 4096;
constexpr uint64_t kMirroredFileBytesMax = uint64_t{2} << 30;

// Returns the path relative to the node's root.
const char* BelowRoot(const std::string& path) { return path.c_str() + 1; }

struct stat StatusOfOpen(int fd) {
  struct stat status {};
  JACO_CHECK(fstat(fd, &status) == 0);
  return status;
}

// Writes the pages of `fd` that differ from `file`.
void CopyChangedPages(int fd, env::File& file) {
  char real[kMirrorPageBytes];
  char mirrored[kMirrorPageBytes];
  for (off_t offset = 0;; offset += kMirrorPageBytes) {
    const ssize_t read = pread(fd, real, sizeof(real), offset);
    if (read <= 0) return;
    const auto size = static_cast<size_t>(read);
    const auto at = static_cast<uint64_t>(offset);
    if (file.ReadAt(at, size, mirrored).value_or(0) != size ||
        std::memcmp(real, mirrored, size) != 0) {
      file.WriteAt(at, {real, size}).IgnoreError();
    }
  }
}

// Linux writes whole pages, so a write also saves those bytes of its first and
// last page that a failed sync has dropped.
void RewriteEdgePages(uint64_t offset, uint64_t size, env::File& file) {
  for (const uint64_t byte :
       {offset, offset + std::max<uint64_t>(size, 1) - 1}) {
    const uint64_t start = byte - byte % kMirrorPageBytes;
    char page[kMirrorPageBytes];
    const size_t read = file.ReadAt(start, sizeof(page), page).value_or(0);
    if (read > 0) file.WriteAt(start, {page, read}).IgnoreError();
  }
}

}  // namespace

DiskMirror::DiskMirror(SimFileSystem& files, int root, bool strict_names)
    : files_(files), root_(root), strict_names_(strict_names) {
  files_.Quietly([this] { RestoreDirectory(kGuestDataDirectory); });
}

void DiskMirror::RestoreDirectory(const std::string& directory) {
  const std::vector<std::string> names = files_.List(directory).value();
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    const uint32_t mode = *files_.ModeOf(path);
    if (S_ISLNK(mode)) {
      JACO_CHECK(symlinkat(files_.Contents(path).c_str(), root_,
                           BelowRoot(path)) == 0);
      continue;
    }
    if (S_ISDIR(mode)) {
      JACO_CHECK(mkdirat(root_, BelowRoot(path), 0700) == 0);
      RestoreDirectory(path);
    } else {
      RestoreFile(path, mode);
    }
    std::ignore = fchmodat(root_, BelowRoot(path), mode & ALLPERMS, 0);
  }
}

void DiskMirror::RestoreFile(const std::string& path, uint32_t mode) {
  if (!S_ISREG(mode)) {
    JACO_CHECK(mknodat(root_, BelowRoot(path), mode, 0) == 0);
    return;
  }
  const auto file = files_.Open(path, env::OpenMode::kRead).value();
  std::string contents(files_.WrittenBytes(path), '\0');
  JACO_CHECK(file->ReadAt(0, contents.size(), contents.data()).ok());
  const env::Descriptor copy(
      openat(root_, BelowRoot(path), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  JACO_CHECK_MSG(
      env::WriteAll(copy.get(), contents) &&
          ftruncate(copy.get(), static_cast<off_t>(*file->Size())) == 0,
      "cannot restore ", path, ": ", env::ErrnoText(errno));
}

bool DiskMirror::Holds(absl::string_view path) {
  return absl::ConsumePrefix(&path, kGuestDataDirectory) &&
         absl::StartsWith(path, "/");
}

int DiskMirror::ErrorOf(const absl::Status& status) {
  if (status.ok()) return 0;
  has_failed_ = true;
  return absl::IsResourceExhausted(status) ? ENOSPC : EIO;
}

int DiskMirror::Attempt(const char* operation, absl::string_view path,
                        uint64_t size) {
  return ErrorOf(files_.Attempt(operation, path, size));
}

void DiskMirror::Add(const std::string& path) {
  struct stat status {};
  if (!Holds(path) || files_.ModeOf(path) != nullptr ||
      fstatat(root_, BelowRoot(path), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    return;
  }
  has_unsynced_names_ = true;
  files_.Quietly([&] {
    if (S_ISDIR(status.st_mode)) {
      JACO_CHECK_MSG(files_.CreateDirectory(path).ok(), path);
      return;
    }
    const auto file = files_.Open(path, env::OpenMode::kCreate).value();
    if (S_ISLNK(status.st_mode)) {
      char target[PATH_MAX];
      const ssize_t size =
          readlinkat(root_, BelowRoot(path), target, sizeof(target));
      file->WriteAt(0, {target, static_cast<size_t>(size)}).IgnoreError();
    } else if (status.st_size > 0) {
      return CopyLink(
          env::OpenRegularAt(root_, BelowRoot(path), O_RDONLY).get(), *file);
    }
    file->Sync().IgnoreError();
  });
  *files_.ModeOf(path) = status.st_mode;
}

// A hard link becomes a copy. What was appended since the last sync is unsynced
// in the copy too.
void DiskMirror::CopyLink(int fd, env::File& file) {
  CopyChangedPages(fd, file);
  const auto synced = synced_sizes_.find(StatusOfOpen(fd).st_ino);
  if (synced != synced_sizes_.end() && synced->second.has_value())
    file.Truncate(*synced->second).IgnoreError();
  file.Sync().IgnoreError();
  CopyChangedPages(fd, file);
}

void DiskMirror::NoteWrite(const struct stat& before, uint64_t offset) {
  std::optional<uint64_t>& size =
      synced_sizes_.try_emplace(before.st_ino, before.st_size).first->second;
  if (size > offset) size.reset();
}

void DiskMirror::Remove(const std::string& path) {
  has_unsynced_names_ = true;
  files_.Quietly([&] {
    (files_.HasFile(path) ? files_.Remove(path) : files_.RemoveDirectory(path))
        .IgnoreError();
  });
}

void DiskMirror::Rename(const std::string& from, const std::string& to) {
  // Renaming a file to another of its own names does nothing.
  if (faccessat(root_, BelowRoot(from), F_OK, AT_SYMLINK_NOFOLLOW) == 0) return;
  if (!files_.HasFile(to)) Remove(to);
  has_unsynced_names_ = true;
  files_.Quietly([&] { files_.Rename(from, to).IgnoreError(); });
  // Half of such a rename would leave a directory with two parents, or in a
  // cycle.
  const auto parent = [](const std::string& path) {
    return path.substr(0, path.rfind('/'));
  };
  if (strict_names_ && !files_.HasFile(to) && parent(from) != parent(to))
    files_.SyncAllNames();
}

void DiskMirror::CopyMode(const std::string& path) {
  struct stat status {};
  uint32_t* const mode = Holds(path) ? files_.ModeOf(path) : nullptr;
  if (mode != nullptr &&
      fstatat(root_, BelowRoot(path), &status, AT_SYMLINK_NOFOLLOW) == 0) {
    *mode = status.st_mode;
  }
}

std::vector<std::string> DiskMirror::PathsOf(int fd,
                                             const struct stat& status) const {
  if (status.st_nlink == 0) return {};
  std::vector<std::string> paths = {PathOfDescriptor(fd)};
  if (S_ISDIR(status.st_mode) ||
      (status.st_nlink == 1 && files_.HasFile(paths[0]))) {
    return paths;
  }
  paths.clear();
  FindLinks(kGuestDataDirectory, status.st_ino, paths);
  std::ranges::sort(paths);
  return paths;
}

void DiskMirror::FindLinks(const std::string& directory, ino_t inode,
                           std::vector<std::string>& paths) const {
  const env::Descriptor open =
      env::OpenDirectoryAt(root_, BelowRoot(directory));
  for (const std::string& name : env::NamesIn(open.get())) {
    const std::string path = absl::StrCat(directory, "/", name);
    struct stat status {};
    fstatat(open.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW);
    if (status.st_ino == inode) paths.push_back(path);
    if (S_ISDIR(status.st_mode)) FindLinks(path, inode, paths);
  }
}

template <typename Change>
void DiskMirror::ChangeFiles(const std::vector<std::string>& paths,
                             Change change) {
  files_.Quietly([&] {
    for (const std::string& path : paths) {
      const auto file = files_.Open(path, env::OpenMode::kReadWrite);
      JACO_CHECK_MSG(file.ok(), file.status().message());
      change(**file);
    }
  });
}

void DiskMirror::CopySize(int fd) {
  const struct stat status = StatusOfOpen(fd);
  const auto size = static_cast<uint64_t>(status.st_size);
  ChangeFiles(PathsOf(fd, status), [size](env::File& file) {
    if (*file.Size() != size) file.Truncate(size).IgnoreError();
  });
}

long DiskMirror::Write(int fd, uint64_t offset, absl::string_view data) {
  if (offset + data.size() > kMirroredFileBytesMax) return -EFBIG;
  const struct stat status = StatusOfOpen(fd);
  const std::vector<std::string> paths = PathsOf(fd, status);
  if (!paths.empty()) {
    if (const int error = Attempt("WriteAt", paths[0], data.size()))
      return -error;
    const uint64_t end = static_cast<uint64_t>(status.st_size) +
                         std::min(free_bytes(), kMirroredFileBytesMax);
    has_failed_ = has_failed_ || offset + data.size() > end;
    if (offset >= end) return -ENOSPC;
    data = data.substr(0, end - offset);
  }
  const ssize_t written =
      pwrite(fd, data.data(), data.size(), static_cast<off_t>(offset));
  if (written < 0) return -errno;
  data = data.substr(0, static_cast<size_t>(written));
  NoteWrite(status, offset);
  ChangeFiles(paths, [&](env::File& file) {
    file.WriteAt(offset, data).IgnoreError();
    if (files_.injected().corruption)
      RewriteEdgePages(offset, data.size(), file);
  });
  return written;
}

int DiskMirror::Resize(int fd, uint64_t size) {
  if (size > kMirroredFileBytesMax) return EFBIG;
  const struct stat status = StatusOfOpen(fd);
  const std::vector<std::string> paths = PathsOf(fd, status);
  if (!paths.empty()) {
    if (const int error = Attempt("Truncate", paths[0], size)) return error;
    if (size - std::min(size, static_cast<uint64_t>(status.st_size)) >
        free_bytes()) {
      return ErrorOf(absl::ResourceExhaustedError(""));
    }
  }
  if (ftruncate(fd, static_cast<off_t>(size)) != 0) return errno;
  NoteWrite(status, size);
  CopySize(fd);
  return 0;
}

int DiskMirror::Sync(int fd) {
  const struct stat status = StatusOfOpen(fd);
  if (const int own = MappedFile(status.st_ino); own >= 0) CopyContents(own);
  for (const std::string& path : PathsOf(fd, status)) {
    std::unique_ptr<env::File> file;
    if (!S_ISDIR(status.st_mode)) {
      files_.Quietly(
          [&] { file = files_.Open(path, env::OpenMode::kRead).value(); });
    }
    const int error =
        ErrorOf(file != nullptr ? file->Sync() : files_.SyncDirectory(path));
    if (error == 0) continue;
    files_.NoteCorruption();
    return error;
  }
  synced_sizes_.erase(status.st_ino);
  if (!strict_names_ && std::exchange(has_unsynced_names_, false)) {
    files_.SyncAllNames();
  }
  return 0;
}

void DiskMirror::SyncEverything() {
  synced_sizes_.clear();
  CopyMappedFiles();
  files_.Quietly([this] { SyncTree(kGuestDataDirectory); });
  files_.SyncAllNames();
}

void DiskMirror::SyncTree(const std::string& path) {
  if (files_.HasFile(path)) {
    files_.Open(path, env::OpenMode::kRead).value()->Sync().IgnoreError();
    return;
  }
  const std::vector<std::string> names = files_.List(path).value();
  for (const std::string& name : names) {
    SyncTree(absl::StrCat(path, "/", name));
  }
}

void DiskMirror::OnMapped(int fd) {
  if (mapped_.size() >= mapped_size_to_prune_) {
    std::erase_if(mapped_, [](const auto& entry) {
      return StatusOfOpen(entry.second.get()).st_nlink == 0;
    });
    mapped_size_to_prune_ = 2 * mapped_.size() + 2;
  }
  // A duplicate would keep the program's flock alive.
  env::Descriptor& own = mapped_[StatusOfOpen(fd).st_ino];
  if (own.ok()) return;
  own = env::Descriptor(open(PathToReopen(fd).c_str(), O_RDONLY | O_CLOEXEC));
  JACO_CHECK_MSG(own.ok(),
                 "cannot open a mapped file: ", env::ErrnoText(errno));
}

int DiskMirror::MappedFile(ino_t inode) const {
  const auto found = mapped_.find(inode);
  return found == mapped_.end() ? -1 : found->second.get();
}

void DiskMirror::CopyContents(int fd) {
  ChangeFiles(PathsOf(fd, StatusOfOpen(fd)),
              [fd](env::File& file) { CopyChangedPages(fd, file); });
}

void DiskMirror::CopyMappedFiles() {
  for (const auto& [inode, file] : mapped_) CopyContents(file.get());
}

}  // namespace jaco::sim
