#include "jaco/agent/inspect/alloc_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/inspect/directories.h"
#include "jaco/base/error.h"

namespace jaco::agent {
namespace {

constexpr int kSymlinksMax = 16;
constexpr size_t kSniffedBytes = 512;
constexpr size_t kQuotedPathBytesMax = 200;

struct PinnedFile {
  std::string name;
  env::Descriptor handle;  // Opened with O_PATH.
  struct stat info = {};
};

absl::Status Unreadable(const std::string& path, absl::string_view why,
                        ErrorCode code = ErrorCode::kValidationFailed) {
  return MakeError(code, absl::StrCat("cannot read \"",
                                      absl::Utf8SafeCHexEscape(
                                          path.substr(0, kQuotedPathBytesMax)),
                                      "\": ", why));
}

absl::Status UnreadableByErrno(const std::string& path, int error) {
  if (error == ENOENT)
    return Unreadable(path, "no such file or directory", ErrorCode::kNotFound);
  if (error == EXDEV) return Unreadable(path, "the path crosses a mount point");
  if (error == ENOSYS) return Unreadable(path, "the node needs Linux 5.6");
  return Unreadable(path, env::ErrnoText(error));
}

// Returns false and sets errno on failure.
bool Pin(int directory, PinnedFile& file) {
  file.handle = OpenEntry(directory, file.name.c_str(), O_PATH);
  return file.handle.ok() && fstat(file.handle.get(), &file.info) == 0;
}

std::string LinkOf(const PinnedFile& file) {
  char target[PATH_MAX];
  const ssize_t size =
      readlinkat(file.handle.get(), "", target, sizeof(target));
  return {target, static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

// Ignores case, as some file systems do.
bool IsSecretDirectory(const std::vector<PinnedFile>& parents,
                       const std::string& name) {
  return parents.size() == 2 && parents[1].name != "alloc" &&
         (absl::EqualsIgnoreCase(name, "secrets") ||
          absl::EqualsIgnoreCase(name, "private"));
}

// Opens one component at a time, and never passes ".." or a symlink to the
// kernel. A concurrent rename therefore cannot get around a check.
absl::StatusOr<PinnedFile> Resolve(const std::string& top,
                                   const std::string& path) {
  constexpr char kEscapes[] = "the path escapes the allocation directory";
  if (absl::StrContains(path, '\0')) return UnreadableByErrno(path, EINVAL);
  std::vector<PinnedFile> stack;
  stack.push_back({"/", env::OpenDirectoryAt(AT_FDCWD, top)});
  if (!stack[0].handle.ok() ||
      fstat(stack[0].handle.get(), &stack[0].info) != 0)
    return UnreadableByErrno(path, errno);
  std::vector<std::string> rest = ComponentsOfPath(path);
  std::ranges::reverse(rest);
  for (int links = 0; !rest.empty();) {
    PinnedFile next = {std::move(rest.back())};
    rest.pop_back();
    if (next.name == "..") {
      if (stack.size() == 1) return Unreadable(path, kEscapes);
      stack.pop_back();
      continue;
    }
    if (IsSecretDirectory(stack, next.name))
      return Unreadable(path, "reading secret files is prohibited");
    if (stack.size() > kDirectoryDepthMax)
      return UnreadableByErrno(path, ENAMETOOLONG);
    if (!Pin(stack.back().handle.get(), next))
      return UnreadableByErrno(path, errno);
    if (!S_ISLNK(next.info.st_mode)) {
      stack.push_back(std::move(next));
      continue;
    }
    if (++links > kSymlinksMax) return UnreadableByErrno(path, ELOOP);
    const std::string target = LinkOf(next);
    if (absl::StartsWith(target, "/"))
      return Unreadable(path, "absolute symlinks are not followed");
    const std::vector<std::string> names = ComponentsOfPath(target);
    rest.insert(rest.end(), names.rbegin(), names.rend());
  }
  return std::move(stack.back());
}

absl::StatusOr<env::Descriptor> OpenContents(const PinnedFile& file,
                                             const std::string& path) {
  if (!S_ISREG(file.info.st_mode)) {
    return Unreadable(path, S_ISDIR(file.info.st_mode)
                                ? "it is a directory"
                                : "it is not a regular file");
  }
  // Without fs.protected_hardlinks, a task can link a file that it cannot read.
  if (file.info.st_nlink > 1 && (file.info.st_mode & S_IROTH) == 0)
    return Unreadable(path, "it is a hard link to a private file");
  // O_NONBLOCK avoids waiting for a task that holds a lease on the file.
  env::Descriptor opened(
      open(absl::StrCat("/proc/self/fd/", file.handle.get()).c_str(),
           O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!opened.ok()) return UnreadableByErrno(path, errno);
  return opened;
}

std::string GoFileMode(mode_t mode) {
  const std::pair<bool, char> kinds[] = {{S_ISDIR(mode), 'd'},
                                         {S_ISLNK(mode), 'L'},
                                         {S_ISBLK(mode) || S_ISCHR(mode), 'D'},
                                         {S_ISFIFO(mode), 'p'},
                                         {S_ISSOCK(mode), 'S'},
                                         {(mode & S_ISUID) != 0, 'u'},
                                         {(mode & S_ISGID) != 0, 'g'},
                                         {S_ISCHR(mode), 'c'},
                                         {(mode & S_ISVTX) != 0, 't'}};
  std::string text;
  for (const auto& [applies, letter] : kinds) {
    if (applies) text.push_back(letter);
  }
  if (text.empty()) text.push_back('-');
  for (int bit = 0; bit < 9; ++bit)
    text.push_back((mode & (0400U >> bit)) != 0 ? "rwx"[bit % 3] : '-');
  return text;
}

inspect::FileInfo InfoOf(const PinnedFile& file) {
  inspect::FileInfo info;
  info.set_name(file.name);
  info.set_mode(GoFileMode(file.info.st_mode));
  info.set_size_bytes(file.info.st_size);
  info.set_modify_unix_seconds(file.info.st_mtime);
  if (S_ISLNK(file.info.st_mode)) info.set_link(LinkOf(file));
  return info;
}

bool IsBinaryByte(unsigned char byte) {
  return byte < '\a' || (byte > '\r' && byte < ' ' && byte != '\x1b');
}

}  // namespace

absl::StatusOr<inspect::Listing> ListAllocFiles(const std::string& top,
                                                const std::string& path) {
  const auto found = Resolve(top, path);
  if (!found.ok()) return found.status();
  inspect::Listing listing;
  size_t bytes = 0;
  const auto add = [&](int directory, const char* name) {
    if (listing.files_size() == kListedFilesMax || bytes > kFileReplyBytesMax) {
      listing.set_truncated(true);
      return false;
    }
    PinnedFile file = {name};
    // A mount point is listed by its name alone.
    if (!Pin(directory, file) && errno == ENOENT) return true;
    bytes += (*listing.add_files() = InfoOf(file)).ByteSizeLong();
    return true;
  };
  if (!ForEachEntry(found->handle.get(), ".", add))
    return UnreadableByErrno(path, errno);
  std::sort(listing.mutable_files()->pointer_begin(),
            listing.mutable_files()->pointer_end(),
            [](const inspect::FileInfo* a, const inspect::FileInfo* b) {
              return a->name() < b->name();
            });
  return listing;
}

absl::StatusOr<inspect::FileInfo> StatAllocFile(const std::string& top,
                                                const std::string& path) {
  const auto found = Resolve(top, path);
  if (!found.ok()) return found.status();
  inspect::FileInfo info = InfoOf(*found);
  if (const auto file = OpenContents(*found, path); file.ok()) {
    const std::string head = env::ReadRest(file->get(), kSniffedBytes);
    info.set_content_type(std::ranges::any_of(head, IsBinaryByte)
                              ? "application/octet-stream"
                              : "text/plain; charset=utf-8");
  }
  return info;
}

absl::StatusOr<inspect::FileChunk> ReadAllocFile(
    const std::string& top, const inspect::FileRead& read) {
  const auto found = Resolve(top, read.path());
  if (!found.ok()) return found.status();
  const auto file = OpenContents(*found, read.path());
  if (!file.ok()) return file.status();
  const auto size = static_cast<uint64_t>(found->info.st_size);
  const uint64_t distance = std::min(read.offset(), size);
  inspect::FileChunk chunk;
  chunk.set_offset(read.from_end() ? size - distance : distance);
  chunk.set_file_bytes(size);
  chunk.set_inode(found->info.st_ino);
  std::string& data = *chunk.mutable_data();
  data.resize(std::min<uint64_t>(
      {read.bytes_max(), kFileReplyBytesMax, size - chunk.offset()}));
  const ssize_t got = pread(file->get(), data.data(), data.size(),
                            static_cast<off_t>(chunk.offset()));
  if (got < 0) return UnreadableByErrno(read.path(), errno);
  data.resize(static_cast<size_t>(got));
  return chunk;
}

}  // namespace jaco::agent
