#include "jaco/agent/images/image_root.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

// The maximum number of attempts to resolve a path. openat2 fails with EAGAIN
// on ".." if anything is renamed or mounted during the call.
constexpr int kResolveTriesMax = 100;

// The maximum number of missing files and dangling symlinks in one path.
constexpr int kMakeStepsMax = 128;

env::Descriptor MakeWithinSteps(const std::string& root,
                                const std::string& path, bool is_directory,
                                int* steps) {
  env::Descriptor found = FindInRoot(root, path);
  const size_t slash = path.rfind('/');
  if (found.ok() || errno != ENOENT || --*steps < 0) return found;
  const std::string above = slash == 0 ? "/" : path.substr(0, slash);
  const std::string name = path.substr(slash + 1);
  const env::Descriptor parent = MakeWithinSteps(root, above, true, steps);
  if (!parent.ok()) return {};
  char link[PATH_MAX] = {};
  if (readlinkat(parent.get(), name.c_str(), link, sizeof(link) - 1) > 0) {
    return MakeWithinSteps(
        root, link[0] == '/' ? link : absl::StrCat(above, "/", link),
        is_directory, steps);
  }
  const int result =
      is_directory ? mkdirat(parent.get(), name.c_str(), 0755)
                   : mknodat(parent.get(), name.c_str(), S_IFREG | 0644, 0);
  if (result != 0 && errno != EEXIST && !name.empty()) return {};
  return FindInRoot(root, path);
}

}  // namespace

env::Descriptor FindInRoot(const std::string& root, const std::string& path) {
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, root);
  const open_how how = {.flags = O_PATH | O_CLOEXEC,
                        .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
  for (int i = 0; i < kResolveTriesMax; ++i) {
    env::Descriptor found(static_cast<int>(
        syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof(how))));
    if (found.ok() || errno != EAGAIN) return found;
  }
  return {};
}

env::Descriptor MakeInRoot(const std::string& root, const std::string& path,
                           bool is_directory) {
  int steps = kMakeStepsMax;
  return MakeWithinSteps(root, "/" + path, is_directory, &steps);
}

std::string ReadInRoot(const std::string& root, const std::string& path,
                       size_t bytes_max) {
  const env::Descriptor found = FindInRoot(root, path);
  struct stat info = {};
  if (fstat(found.get(), &info) != 0 || !S_ISREG(info.st_mode)) return "";
  const env::Descriptor file(
      open(absl::StrCat("/proc/self/fd/", found.get()).c_str(),
           O_RDONLY | O_CLOEXEC));
  return env::ReadRest(file.get(), bytes_max);
}

void MakeDirectoriesInRoot(const std::string& root, const std::string& path,
                           uid_t uid, gid_t gid) {
  std::string above = "/";
  for (const absl::string_view part :
       absl::StrSplit(path, '/', absl::SkipEmpty())) {
    const std::string name(part);
    const env::Descriptor parent = FindInRoot(root, above);
    if (!parent.ok()) return;
    if (mkdirat(parent.get(), name.c_str(), 0755) == 0) {
      std::ignore =
          fchownat(parent.get(), name.c_str(), uid, gid, AT_SYMLINK_NOFOLLOW);
    }
    absl::StrAppend(&above, name, "/");
  }
}

absl::Status CopyOutOfRoot(const std::string& root, const std::string& path,
                           const std::string& scratch,
                           const std::string& target, bool is_private) {
  const env::Descriptor found = FindInRoot(root, path);
  if (env::NamesIn(found.get()).empty()) return absl::OkStatus();
  const std::string source = SharedPathOf(found) + "/.";
  HideStrayWhiteouts(source);
  const std::vector<std::string> steps[] = {
      // Unlike --preserve=xattr, -a tolerates a disk without attributes.
      {"cp", "-aT",
       is_private ? "--no-preserve=context" : "--no-preserve=context,xattr",
       source, scratch},
      {"find", scratch, "-type", "b,c", "-delete", "-o",
       is_private ? "-false" : "-true", "-type", "f", "-perm", "/6000", "-exec",
       "chmod", "ug-s", "{}", "+"},
      {"mv", "-T", scratch, target}};
  for (const std::vector<std::string>& step : steps) {
    const absl::Status status = RunTool(step).status();
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace jaco::agent
