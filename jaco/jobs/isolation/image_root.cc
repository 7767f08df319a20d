#include "jaco/jobs/isolation/image_root.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/isolation/host_tool.h"
#include "jaco/jobs/isolation/mounts.h"

namespace jaco::env {
namespace {

// The maximum number of attempts to resolve a path. openat2 fails with EAGAIN
// on ".." if anything is renamed or mounted during the call.
constexpr int kResolveTriesMax = 100;

// Resolves `path` to an O_PATH descriptor. The file itself is not opened,
// because an image may contain device nodes.
Descriptor FindInRoot(const std::string& root, const std::string& path) {
  const Descriptor top = OpenDirectoryAt(AT_FDCWD, root);
  const open_how how = {.flags = O_PATH | O_CLOEXEC,
                        .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
  for (int i = 0; i < kResolveTriesMax; ++i) {
    Descriptor found(static_cast<int>(
        syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof(how))));
    if (found.ok() || errno != EAGAIN) return found;
  }
  return {};
}

}  // namespace

std::string ReadInRoot(const std::string& root, const std::string& path,
                       size_t bytes_max) {
  const Descriptor found = FindInRoot(root, path);
  struct stat info = {};
  if (fstat(found.get(), &info) != 0 || !S_ISREG(info.st_mode)) return "";
  const Descriptor file(
      open(absl::StrCat("/proc/self/fd/", found.get()).c_str(),
           O_RDONLY | O_CLOEXEC));
  return ReadRest(file.get(), bytes_max);
}

void MakeDirectoriesInRoot(const std::string& root, const std::string& path,
                           uid_t uid, gid_t gid) {
  std::string above = "/";
  for (const absl::string_view part :
       absl::StrSplit(path, '/', absl::SkipEmpty())) {
    const std::string name(part);
    const Descriptor parent = FindInRoot(root, above);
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
                           const std::string& target) {
  const Descriptor found = FindInRoot(root, path);
  if (NamesIn(found.get()).empty()) return absl::OkStatus();
  const std::string source =
      absl::StrCat("/proc/", getpid(), "/fd/", found.get(), "/.");
  HideStrayWhiteouts(source);
  const std::vector<std::string> steps[] = {
      {"cp", "-RPT", "--preserve=mode,ownership,timestamps,links", source,
       scratch},
      {"find", scratch, "-type", "b,c", "-delete", "-o", "-type", "f", "-perm",
       "/6000", "-exec", "chmod", "ug-s", "{}", "+"},
      {"mv", "-T", scratch, target}};
  for (const std::vector<std::string>& step : steps) {
    const absl::Status status = RunTool(step).status();
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace jaco::env
