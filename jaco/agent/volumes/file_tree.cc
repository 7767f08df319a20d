#include "jaco/agent/volumes/file_tree.h"

#include <fcntl.h>

#include <cerrno>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

mode_t ModeOfAllocPath(absl::string_view path) {
  if (path == "alloc/tmp") return 01777;
  return path == "alloc" || path == "alloc/data" || path == "alloc/logs" ? 0777
                                                                         : 0755;
}

absl::StatusOr<env::Descriptor> Descend(const std::string& top,
                                        const AllocPath& path, bool creates) {
  env::Descriptor at = env::OpenDirectoryAt(AT_FDCWD, top);
  if (!at.ok()) return env::ErrnoStatus("open", top, errno);
  std::string reached;
  for (const std::string& name : path) {
    absl::StrAppend(&reached, reached.empty() ? "" : "/", name);
    const bool is_new = creates && mkdirat(at.get(), name.c_str(), 0755) == 0;
    if (creates && !is_new && errno != EEXIST) {
      return env::ErrnoStatus("create", reached, errno);
    }
    at = env::OpenDirectoryAt(at.get(), name);
    if (!at.ok() && errno == ENOTDIR) {
      return absl::FailedPreconditionError(
          absl::StrCat(reached, " is a link or a file"));
    }
    if (!at.ok() ||
        (is_new && fchmod(at.get(), ModeOfAllocPath(reached)) != 0)) {
      return env::ErrnoStatus("open", reached, errno);
    }
  }
  return at;
}

}  // namespace

absl::StatusOr<AllocPath> ResolveTaskPath(const std::string& task,
                                          absl::string_view path) {
  AllocPath names = {task};
  for (const absl::string_view name :
       absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (name == ".." && !names.empty() && names.back() != "..") {
      names.pop_back();
    } else if (name != ".") {
      names.emplace_back(name);
    }
  }
  if (names.empty() || (names[0] != task && names[0] != "alloc") ||
      !absl::c_all_of(names, IsPlainName)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", path, "\" is outside the task's directory and alloc/"));
  }
  return names;
}

absl::StatusOr<env::Descriptor> OpenAllocPath(const std::string& top,
                                              const AllocPath& path) {
  return Descend(top, path, /*creates=*/false);
}

absl::StatusOr<env::Descriptor> MakeAllocPath(const std::string& top,
                                              const AllocPath& path) {
  const absl::Status made = MakePrivateDirectory(top);
  if (!made.ok()) return made;
  return Descend(top, path, /*creates=*/true);
}

absl::Status WalkTree(int directory,
                      absl::FunctionRef<absl::Status(const TreeEntry&)> visit,
                      size_t depth) {
  if (depth > kTreeDepthMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "directories are nested more than ", kTreeDepthMax, " levels deep"));
  }
  for (const std::string& name : env::NamesIn(directory)) {
    TreeEntry entry = {directory, name, depth};
    if (fstatat(directory, name.c_str(), &entry.info, AT_SYMLINK_NOFOLLOW) !=
        0) {
      if (errno == ENOENT) continue;
      return env::ErrnoStatus("inspect", name, errno);
    }
    absl::Status status = visit(entry);
    if (status.ok() && S_ISDIR(entry.info.st_mode)) {
      const env::Descriptor below = env::OpenDirectoryAt(directory, name);
      if (!below.ok() && errno != ENOENT)
        return env::ErrnoStatus("open", name, errno);
      if (below.ok()) status = WalkTree(below.get(), visit, depth + 1);
    }
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace jaco::agent
