#include "jaco/jobs/files/copy_stage.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::jobs::files {
namespace {

// Tar may change the mode of its directory, so that is inside the private one.
constexpr char kUnpacked[] = "unpacked";

absl::Status CannotInstall(const std::string& path) {
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("cannot copy to ", path, ": ", env::ErrnoText(errno)));
}

// Like FindCopyTarget, but refuses a final symlink however it is spelled,
// because an earlier copy from the container may have left it.
absl::StatusOr<CopyPlace> FindTargetOnClient(const std::string& path,
                                             const std::string& name,
                                             bool is_directory) {
  std::string named = path;
  while (named.ends_with('/') || named.ends_with("/.")) named.pop_back();
  struct stat info = {};
  if (lstat(named.c_str(), &info) == 0 && S_ISLNK(info.st_mode)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("cannot copy to ", path,
                                  ": it is a symlink; name its target"));
  }
  return FindCopyTarget(path, name, is_directory);
}

// Opens a directory of the stage, whatever its mode is.
env::Descriptor OpenStagedDirectory(int at, const std::string& name) {
  std::ignore = fchmodat(at, name.c_str(), 0700, 0);
  return env::OpenDirectoryAt(at, name);
}

void RemoveStaged(int at, const std::string& name) {
  if (unlinkat(at, name.c_str(), 0) == 0 || errno != EISDIR) return;
  const env::Descriptor directory = OpenStagedDirectory(at, name);
  for (const std::string& child : env::NamesIn(directory.get()))
    RemoveStaged(directory.get(), child);
  unlinkat(at, name.c_str(), AT_REMOVEDIR);
}

struct StagedMove {
  int from;
  std::string name;
  int to;
  std::string new_name;
  std::string path;  // Of the destination, for errors.
};

class StageInstaller {
 public:
  explicit StageInstaller(bool keeps_owners) : keeps_owners_(keeps_owners) {}

  absl::Status Move(const StagedMove& move) {
    struct stat info = {};
    if (fstatat(move.from, move.name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
      return CannotInstall(move.path);
    if (S_ISDIR(info.st_mode)) return MoveDirectory(move, info);
    if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) {
      ++devices_;
      return absl::OkStatus();
    }
    const bool is_safe =
        keeps_owners_ || (info.st_mode & (S_ISUID | S_ISGID)) == 0 ||
        fchmodat(move.from, move.name.c_str(), info.st_mode & 0777, 0) == 0;
    return is_safe && renameat(move.from, move.name.c_str(), move.to,
                               move.new_name.c_str()) == 0
               ? absl::OkStatus()
               : CannotInstall(move.path);
  }

  size_t devices() const { return devices_; }

 private:
  // A directory that exists keeps its owner and mode.
  absl::Status MoveDirectory(const StagedMove& move, const struct stat& info) {
    const env::Descriptor from = OpenStagedDirectory(move.from, move.name);
    if (!from.ok()) return CannotInstall(move.path);
    const bool is_new = mkdirat(move.to, move.new_name.c_str(), 0700) == 0;
    if (!is_new && errno != EEXIST) return CannotInstall(move.path);
    const env::Descriptor to = env::OpenDirectoryAt(move.to, move.new_name);
    if (!to.ok()) return CannotInstall(move.path);
    for (const std::string& name : env::NamesIn(from.get())) {
      absl::Status status = Move({from.get(), name, to.get(), name,
                                  absl::StrCat(move.path, "/", name)});
      if (!status.ok()) return status;
    }
    const timespec times[] = {info.st_mtim, info.st_mtim};
    const bool ok =
        !is_new ||
        ((!keeps_owners_ || fchown(to.get(), info.st_uid, info.st_gid) == 0) &&
         fchmod(to.get(), info.st_mode & 07777) == 0 &&
         futimens(to.get(), times) == 0);
    return ok ? absl::OkStatus() : CannotInstall(move.path);
  }

  const bool keeps_owners_;
  size_t devices_ = 0;
};

}  // namespace

CopyStage::~CopyStage() {
  if (!path_.empty()) RemoveStaged(AT_FDCWD, path_);
}

absl::StatusOr<std::string> CopyStage::Create() {
  // Only the archive will tell whether it has a directory or a file.
  auto place = FindTargetOnClient(destination_, ".", /*is_directory=*/true);
  if (!place.ok())
    place = FindTargetOnClient(destination_, ".", /*is_directory=*/false);
  if (!place.ok()) return place.status();
  std::string path = place->directory + "/.jaco-cp-XXXXXX";
  if (mkdtemp(path.data()) == nullptr) return CannotInstall(destination_);
  path_ = path;
  absl::StrAppend(&path, "/", kUnpacked);
  if (mkdir(path.c_str(), 0755) != 0) return CannotInstall(destination_);
  return path;
}

absl::StatusOr<size_t> CopyStage::Install(const std::string& name) const {
  const env::Descriptor stage = env::OpenDirectoryAt(AT_FDCWD, path_);
  const std::string staged =
      name == "." ? kUnpacked : absl::StrCat(kUnpacked, "/", name);
  struct stat info = {};
  if (fstatat(stage.get(), staged.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return MakeError(ErrorCode::kNotFound, "the container sent no such file");
  const auto place =
      FindTargetOnClient(destination_, name, S_ISDIR(info.st_mode));
  if (!place.ok()) return place.status();
  const env::Descriptor to = env::OpenDirectoryAt(AT_FDCWD, place->directory);
  if (!to.ok()) return CannotInstall(place->directory);
  StageInstaller installer(keeps_owners_);
  const absl::Status status = installer.Move(
      {stage.get(), staged, to.get(), place->name,
       place->name == "." ? place->directory
                          : absl::StrCat(place->directory, "/", place->name)});
  if (!status.ok()) return status;
  return installer.devices();
}

}  // namespace jaco::jobs::files
