#include "jaco/agent/host/store_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kStoreFileBytesMax = 32 << 20;
constexpr int kLockTriesMax = 10'000;
// The maximum recursion depth when deleting a tree, which limits open
// descriptors. Deeper directories are moved to the top of the tree.
constexpr int kRemoveDepthMax = 32;

class TreeRemover {
 public:
  explicit TreeRemover(int top) : top_(top) {}

  void EmptyTop() {
    uint64_t before = 0;
    do {
      before = moved_;
      Empty(top_, 0);
    } while (moved_ != before);
  }

 private:
  void Empty(int directory, int depth) {
    for (const std::string& name : env::NamesIn(directory)) {
      if (unlinkat(directory, name.c_str(), 0) == 0 || errno != EISDIR)
        continue;
      // Removing a mount point fails with EBUSY, so it is skipped.
      if (unlinkat(directory, name.c_str(), AT_REMOVEDIR) == 0 ||
          (errno != ENOTEMPTY && errno != EEXIST)) {
        continue;
      }
      RemoveFull(directory, name, depth + 1);
    }
  }

  void RemoveFull(int parent, const std::string& name, int depth) {
    // Root needs no permissions and must not chmod by name, which could follow
    // a symlink. If chmod fails, opening the directory fails below.
    if (geteuid() != 0) std::ignore = fchmodat(parent, name.c_str(), 0700, 0);
    if (depth > kRemoveDepthMax) {
      uint64_t random = 0;
      std::ignore = getrandom(&random, sizeof(random), 0);
      const std::string moved = absl::StrCat(".", random, ".", moved_);
      if (renameat(parent, name.c_str(), top_, moved.c_str()) == 0) ++moved_;
      return;
    }
    const env::Descriptor directory = env::OpenDirectoryAt(parent, name);
    if (directory.ok()) Empty(directory.get(), depth);
    unlinkat(parent, name.c_str(), AT_REMOVEDIR);
  }

  const int top_;
  uint64_t moved_ = 0;
};

}  // namespace

std::string ReadOrEmpty(const std::string& path) {
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
  return file.ok() ? env::ReadRest(file.get(), kStoreFileBytesMax) : "";
}

absl::Status ReplaceContents(const std::string& path, absl::string_view text) {
  const std::string draft = path + ".new";
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, draft, O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (file.ok() && env::WriteAll(file.get(), text) &&
      rename(draft.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }
  const absl::Status status = env::ErrnoStatus("write", path, errno);
  unlink(draft.c_str());
  return status;
}

std::vector<std::string> NamesInPath(const std::string& path) {
  return env::NamesIn(env::OpenDirectoryAt(AT_FDCWD, path + "/.").get());
}

absl::Status MakePrivateDirectory(const std::string& path) {
  if (mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) {
    return absl::OkStatus();
  }
  return env::ErrnoStatus("create", path, errno);
}

bool LockExisting(const env::Descriptor& directory, int kind) {
  struct stat info = {};
  return flock(directory.get(), kind) == 0 &&
         fstat(directory.get(), &info) == 0 && info.st_nlink > 0;
}

absl::StatusOr<env::Descriptor> LockDirectory(const std::string& path,
                                              int kind) {
  for (int i = 0; i < kLockTriesMax; ++i) {
    const absl::Status made = MakePrivateDirectory(path);
    if (!made.ok()) return made;
    env::Descriptor lock = env::OpenDirectoryAt(AT_FDCWD, path);
    if (lock.ok() && LockExisting(lock, kind)) return lock;
  }
  return absl::UnknownError(env::ErrnoStatus("lock", path, errno).message());
}

bool RemoveTree(const std::string& path) {
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, path);
  if (top.ok()) TreeRemover(top.get()).EmptyTop();
  return remove(path.c_str()) == 0 || errno == ENOENT;
}

bool IsPlainName(absl::string_view name) {
  return !name.empty() && name != "." && name != ".." &&
         name.find_first_of(absl::string_view("/\0", 2)) == name.npos;
}

std::vector<std::string> ComponentsOfPath(const std::string& path) {
  std::vector<std::string> names = absl::StrSplit(path, '/', absl::SkipEmpty());
  std::erase(names, ".");
  return names;
}

std::string SharedPathOf(const env::Descriptor& file) {
  return absl::StrCat("/proc/", getpid(), "/fd/", file.get());
}

}  // namespace jaco::agent
