#include "jaco/agent/task/task_inputs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kUnfinishedName[] = ".jaco-unfinished";
// Tasks cannot set attributes in the trusted namespace.
constexpr char kMountedAttribute[] = "trusted.jaco.mounted";
constexpr int kGiveDepthMax = 64;

env::Descriptor OpenPathAt(int at, const std::string& name) {
  return env::Descriptor(
      openat(at, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
}

// Opens `name` for writing if it has been passed to MarkAsMounted.
env::Descriptor OpenIfMounted(int at, const std::string& name) {
  const env::Descriptor found = OpenPathAt(at, name);
  const std::string path = SharedPathOf(found);
  if (getxattr(path.c_str(), kMountedAttribute, nullptr, 0) < 0) return {};
  return env::Descriptor(open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
}

absl::Status AboutTaskPath(absl::string_view verb, absl::string_view path,
                           const absl::Status& cause) {
  return {cause.code(), absl::StrCat(verb, " ", path, ": ", cause.message())};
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

void MarkAsMounted(const env::Descriptor& file) {
  struct stat info = {};
  if (fstat(file.get(), &info) == 0 && S_ISREG(info.st_mode)) {
    setxattr(SharedPathOf(file).c_str(), kMountedAttribute, "1", 1, 0);
  }
}

TaskDirectory::TaskDirectory(const std::string& allocation_path,
                             std::string task, int secrets)
    : allocation_(env::OpenDirectoryAt(AT_FDCWD, allocation_path)),
      task_(std::move(task)),
      secrets_(secrets) {
  // A task that owns its directory can replace local/.
  const env::Descriptor home = env::OpenDirectoryAt(allocation_.get(), task_);
  struct stat info = {};
  if (fstat(home.get(), &info) == 0 && info.st_uid == 0) {
    fstatat(home.get(), "local", &info, AT_SYMLINK_NOFOLLOW);
  }
  uid_ = info.st_uid;
  gid_ = info.st_gid;
}

// Returns the names that lead from the allocation's directory to `path`, or
// none unless `path` is below that directory.
std::vector<std::string> TaskDirectory::Resolve(const std::string& path) const {
  if (absl::StrContains(path, '\0')) return {};
  std::vector<std::string> names = {task_};
  for (const std::string& name : ComponentsOfPath(path)) {
    if (name != "..") {
      names.push_back(name);
    } else if (names.empty()) {
      return {};
    } else {
      names.pop_back();
    }
  }
  return names;
}

bool TaskDirectory::MakeDirectory(int at, const std::string& name) const {
  if (mkdirat(at, name.c_str(), 0700) != 0) return errno == EEXIST;
  const env::Descriptor made = env::OpenDirectoryAt(at, name);
  return made.ok() && fchmod(made.get(), 0755) == 0 &&
         (geteuid() != 0 || fchown(made.get(), uid_, gid_) == 0);
}

// Never creates the first name, which would be the directory of another task.
absl::StatusOr<env::Descriptor> TaskDirectory::OpenParent(
    const std::vector<std::string>& names, bool creates) const {
  env::Descriptor at = env::OpenDirectoryAt(allocation_.get(), ".");
  for (size_t i = 0; i + 1 < names.size(); ++i) {
    if (creates && i > 0 && !MakeDirectory(at.get(), names[i])) {
      return env::ErrnoStatus("create", names[i], errno);
    }
    const bool is_tmpfs =
        secrets_ >= 0 && i == 1 && names[0] == task_ && names[1] == "secrets";
    at = is_tmpfs ? env::OpenDirectoryAt(secrets_, ".")
                  : env::OpenDirectoryAt(at.get(), names[i]);
    if (at.ok()) continue;
    return errno == ENOTDIR || errno == ELOOP
               ? absl::FailedPreconditionError(names[i] +
                                               " is a link or a file")
               : env::ErrnoStatus("open", names[i], errno);
  }
  return at;
}

// Sets the mode first, because root's writes would keep a setuid bit.
bool TaskDirectory::Fill(int made, const TaskFile& file, mode_t mode) const {
  const bool changes_owner = geteuid() == 0 || file.uid || file.gid;
  return fchmod(made, mode) == 0 && env::WriteAll(made, file.bytes) &&
         ftruncate(made, static_cast<off_t>(file.bytes.size())) == 0 &&
         (!changes_owner ||
          fchown(made, file.uid.value_or(uid_), file.gid.value_or(gid_)) == 0);
}

bool TaskDirectory::Replace(int at, const std::string& name,
                            const TaskFile& file) const {
  const mode_t mode = ReplacementMode(at, name, file.mode & 0777);
  if (const env::Descriptor mounted = OpenIfMounted(at, name); mounted.ok()) {
    return Fill(mounted.get(), file, mode);
  }
  // Several tasks may write to alloc/ at the same time.
  const std::string draft = absl::StrCat(kUnfinishedName, "-", task_);
  unlinkat(at, draft.c_str(), 0);
  const env::Descriptor made =
      env::OpenRegularAt(at, draft, O_WRONLY | O_CREAT | O_EXCL);
  if (made.ok() && Fill(made.get(), file, mode) &&
      renameat(at, draft.c_str(), at, name.c_str()) == 0) {
    return true;
  }
  const int error = errno;
  unlinkat(at, draft.c_str(), 0);
  errno = error;
  return false;
}

absl::Status TaskDirectory::WriteOne(const TaskFile& file) const {
  const std::vector<std::string> names = Resolve(file.path);
  if (names.size() < 2 || (names[0] != task_ && names[0] != "alloc")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", file.path, "\" is not a file within the task's directory"));
  }
  const auto parent = OpenParent(names, /*creates=*/true);
  if (!parent.ok()) return AboutTaskPath("write", file.path, parent.status());
  // A mount of a missing file creates an empty directory, which a sticky disk
  // passes on to the corrected job. Shorter paths include local/ itself.
  if (names.size() > 2) {
    unlinkat(parent->get(), names.back().c_str(), AT_REMOVEDIR);
  }
  if (Replace(parent->get(), names.back(), file)) return absl::OkStatus();
  return env::ErrnoStatus("write", file.path, errno);
}

absl::Status TaskDirectory::Write(const std::vector<TaskFile>& files) const {
  for (const TaskFile& file : files) {
    const absl::Status status = WriteOne(file);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::StatusOr<env::Descriptor> TaskDirectory::Find(const std::string& path,
                                                    bool creates) const {
  const std::vector<std::string> names = Resolve(path);
  if (names.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", path, "\" is not within the allocation's directory"));
  }
  const auto parent = OpenParent(names, creates);
  if (!parent.ok()) return AboutTaskPath("open", path, parent.status());
  if (creates && names.size() > 1 &&
      !MakeDirectory(parent->get(), names.back())) {
    return env::ErrnoStatus("create", path, errno);
  }
  env::Descriptor found = OpenPathAt(parent->get(), names.back());
  struct stat info = {};
  if (!found.ok() || fstat(found.get(), &info) != 0) {
    return env::ErrnoStatus("open", path, errno);
  }
  if (!S_ISLNK(info.st_mode)) return found;
  return absl::FailedPreconditionError(path + " is a link");
}

// Skips files with several links, which may also be outside the allocation.
bool TaskDirectory::GiveTree(const env::Descriptor& file, int depth) const {
  struct stat info = {};
  if (!file.ok() || fstat(file.get(), &info) != 0 || depth > kGiveDepthMax) {
    return true;
  }
  const bool is_plain =
      S_ISDIR(info.st_mode) || (S_ISREG(info.st_mode) && info.st_nlink == 1);
  if (depth > 0 && is_plain && info.st_uid == 0 &&
      fchownat(file.get(), "", uid_, gid_, AT_EMPTY_PATH) != 0) {
    return false;
  }
  for (const std::string& name : env::NamesIn(file.get())) {
    if (depth == 0 && name == "logs") continue;
    if (!GiveTree(OpenPathAt(file.get(), name), depth + 1)) return false;
  }
  return true;
}

absl::Status TaskDirectory::GiveToUser(
    const std::vector<std::string>& paths) const {
  if (geteuid() != 0) return absl::OkStatus();
  for (const std::string& path : paths) {
    // An earlier attempt may have deleted or replaced the file.
    const auto found = Find(path, /*creates=*/false);
    // Depth 0 is alloc/ or a task's directory, which keep their owners.
    if (found.ok() && !GiveTree(*found, Resolve(path).size() == 1 ? 0 : 1)) {
      return env::ErrnoStatus("change the owner of", path, errno);
    }
  }
  return absl::OkStatus();
}

}  // namespace jaco::agent
