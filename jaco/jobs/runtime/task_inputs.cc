#include "jaco/jobs/runtime/task_inputs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::env {
namespace {

constexpr char kUnfinishedName[] = ".jaco-unfinished";

bool HandToOwnerOf(int directory, int made, mode_t mode) {
  struct stat info = {};
  return fstat(directory, &info) == 0 && fchmod(made, mode) == 0 &&
         (geteuid() != 0 || fchown(made, info.st_uid, info.st_gid) == 0);
}

Descriptor EnterOrMake(int at, const std::string& name, mode_t mode) {
  const bool is_new = mkdirat(at, name.c_str(), 0700) == 0;
  if (!is_new && errno != EEXIST) return {};
  Descriptor directory = OpenDirectoryAt(at, name);
  if (is_new && directory.ok() && !HandToOwnerOf(at, directory.get(), mode)) {
    return {};
  }
  return directory;
}

// Adds execute permission for the owner and for all who can read the file.
mode_t ExecutableMode(mode_t mode) {
  return mode | S_IXUSR | ((mode & 0444) >> 2);
}

// Returns the mode for a new version of `name`. A task's command must stay
// executable, and an agent that has restarted does not have the task's spec.
mode_t ReplacementMode(int at, const std::string& name, mode_t mode) {
  struct stat info = {};
  const bool was_executable =
      fstatat(at, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 &&
      S_ISREG(info.st_mode) && (info.st_mode & S_IXUSR) != 0;
  return was_executable && (mode & S_IXUSR) == 0 ? ExecutableMode(mode) : mode;
}

bool ReplaceAt(int at, const std::string& name, const TaskFile& file) {
  unlinkat(at, kUnfinishedName, 0);
  const Descriptor made =
      OpenRegularAt(at, kUnfinishedName, O_WRONLY | O_CREAT | O_EXCL);
  if (made.ok() && WriteAll(made.get(), file.bytes) &&
      HandToOwnerOf(at, made.get(),
                    ReplacementMode(at, name, file.mode & 0777)) &&
      renameat(at, kUnfinishedName, at, name.c_str()) == 0) {
    return true;
  }
  const int error = errno;
  unlinkat(at, kUnfinishedName, 0);
  errno = error;
  return false;
}

std::vector<std::string> ComponentsOfPath(const std::string& path) {
  std::vector<std::string> names = absl::StrSplit(path, '/', absl::SkipEmpty());
  std::erase(names, ".");
  return names;
}

// Returns true if `command` names `file`. The task sees its directory as
// `home`.
bool IsCommandFile(const std::string& command, absl::string_view home,
                   const TaskFile& file) {
  if (absl::StartsWith(command, "/")) {
    return ComponentsOfPath(command) ==
           ComponentsOfPath(absl::StrCat(home, "/", file.path));
  }
  // A configuration file must not hide the program of the same name in PATH.
  if (!absl::StrContains(command, '/') && !absl::StartsWith(file.bytes, "#!")) {
    return false;
  }
  const std::vector<std::string> path = ComponentsOfPath(file.path);
  return path == ComponentsOfPath(command) ||
         path == ComponentsOfPath("local/" + command);
}

absl::Status WriteBelow(int home, const TaskFile& file) {
  const std::vector<std::string> way = ComponentsOfPath(file.path);
  if (way.empty() || std::count(way.begin(), way.end(), "..") > 0 ||
      absl::StrContains(file.path, '\0')) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", file.path, "\" is not a file within the task's directory"));
  }
  Descriptor at = OpenDirectoryAt(home, ".");
  for (size_t i = 0; at.ok() && i + 1 < way.size(); ++i) {
    at = EnterOrMake(at.get(), way[i],
                     i == 0 && way[i] == "secrets" ? 0700 : 0755);
    if (!at.ok() && (errno == ENOTDIR || errno == ELOOP)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "write ", file.path, ": ", way[i], " is a link or a file"));
    }
  }
  if (at.ok() && ReplaceAt(at.get(), way.back(), file)) return absl::OkStatus();
  return ErrnoStatus("write", file.path, errno);
}

}  // namespace

void MakeCommandFileExecutable(const std::string& home, ProcessSpec& spec) {
  const std::string visible_home = spec.isolation ? "" : home;
  for (TaskFile& file : spec.files) {
    if ((file.mode & S_IXUSR) == 0 &&
        IsCommandFile(spec.command, visible_home, file)) {
      file.mode = ExecutableMode(file.mode);
    }
  }
}

absl::Status WriteTaskFiles(const std::string& allocation_path,
                            const std::string& task,
                            const std::vector<TaskFile>& files) {
  Descriptor home = OpenDirectoryAt(AT_FDCWD, allocation_path);
  if (home.ok()) home = OpenDirectoryAt(home.get(), task);
  if (!home.ok()) return ErrnoStatus("open", "the task's directory", errno);
  for (const TaskFile& file : files) {
    absl::Status status = WriteBelow(home.get(), file);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace jaco::env
