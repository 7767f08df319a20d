#include "jaco/cmd/daemon/agent_dir.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::cmd {
namespace {

// The offsets of two bytes in the LOCK file. A running agent locks the first,
// and also locks the second once the jacod that started it has exited.
constexpr off_t kAgentByte = 0;
constexpr off_t kOrphanByte = 1;

struct flock LockOfByte(off_t byte) {
  return {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
}

std::optional<pid_t> HolderOfByte(const env::Descriptor& file, off_t byte) {
  struct flock lock = LockOfByte(byte);
  if (fcntl(file.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) {
    return std::nullopt;
  }
  return lock.l_pid;
}

// Creates the directory with exactly `mode`, regardless of the umask, and syncs
// its parent. Leaves an existing directory unchanged.
absl::Status MakeWithMode(const std::string& path, mode_t mode) {
  const bool is_new = mkdir(path.c_str(), mode) == 0;
  if (!is_new && errno == EEXIST) return absl::OkStatus();
  if (!is_new || chmod(path.c_str(), mode) != 0 ||
      fsync(env::OpenDirectoryAt(AT_FDCWD, path + "/..").get()) != 0) {
    return env::ErrnoStatus("create the directory", path, errno);
  }
  return absl::OkStatus();
}

std::string WithoutLastSlashes(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

}  // namespace

absl::Status MakeAgentDirectory(const Config& config) {
  const std::string path = WithoutLastSlashes(AgentDirectoryOf(config));
  absl::Status status;
  for (size_t end = path.find('/', 1); status.ok() && end != std::string::npos;
       end = path.find('/', end + 1)) {
    const std::string above = path.substr(0, end);
    status = MakeWithMode(
        above, above == WithoutLastSlashes(config.data_dir) ? 0700 : 0755);
  }
  if (status.ok()) status = MakeWithMode(path, geteuid() == 0 ? 0711 : 0700);
  if (!status.ok()) return status;
  struct stat info = {};
  if (stat(path.c_str(), &info) == 0 && info.st_uid != geteuid()) {
    return MakeError(ErrorCode::kPermissionDenied,
                     absl::StrCat(path, " belongs to user ", info.st_uid,
                                  ", but the agent runs as user ", geteuid(),
                                  ": set agent_dir to another directory"));
  }
  return MakeWithMode(path + "/state", 0700);
}

std::string PlaceVolumes(const Config& config) {
  std::string inside = VolumeDirectoryOf(config);
  if (!config.agent.volume_dir.empty()) return inside;
  std::error_code error;
  const std::string data = std::filesystem::canonical(config.data_dir, error);
  const std::string agent =
      std::filesystem::canonical(AgentDirectoryOf(config), error);
  if (data.empty() || !absl::StartsWith(agent + "/", data + "/")) return inside;
  std::string outside = data + "-volumes";
  const auto target = std::filesystem::read_symlink(inside, error);
  if (!error) return agent / target;
  // Anyone may have created the directory if its parent is like /tmp.
  struct stat info = {};
  const bool exists = lstat(outside.c_str(), &info) == 0;
  if (exists && info.st_uid != geteuid()) return inside;
  mkdir(inside.c_str(), 0700);
  // Neither call can remove a volume. Running containers keep their mounts.
  if ((!exists || rmdir(inside.c_str()) != 0) &&
      rename(inside.c_str(), outside.c_str()) != 0)
    return inside;
  fsync(env::OpenDirectoryAt(AT_FDCWD, data + "/..").get());
  std::filesystem::create_symlink(outside, inside, error);
  return outside;
}

bool HasVolumesInDataDirectory(const Config& config) {
  const auto resolve = [](const std::string& path) {
    std::error_code error;
    const std::string real = std::filesystem::weakly_canonical(path, error);
    return WithoutLastSlashes(error ? path : real) + "/";
  };
  return resolve(VolumeDirectoryOf(config))
      .starts_with(resolve(config.data_dir));
}

absl::StatusOr<AgentLock> AgentLock::Take(const std::string& directory) {
  std::string path = directory + "/LOCK";
  env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDWR | O_CREAT);
  if (!file.ok()) return env::ErrnoStatus("open", path, errno);
  const struct flock lock = LockOfByte(kAgentByte);
  if (fcntl(file.get(), F_SETLK, &lock) == 0) {
    return AgentLock(std::move(path), std::move(file));
  }
  if (errno != EAGAIN && errno != EACCES) {
    return env::ErrnoStatus("lock", path, errno);
  }
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(directory, " is in use by another agent, process ",
                   HolderOfByte(file, kAgentByte).value_or(0),
                   "; jacod starts an agent automatically"));
}

void AgentLock::MarkOrphan() {
  const struct flock lock = LockOfByte(kOrphanByte);
  fcntl(file_.get(), F_SETLK, &lock);
}

bool AgentLock::IsGone() const {
  struct stat named = {};
  struct stat own = {};
  if (stat(path_.c_str(), &named) != 0) return errno == ENOENT;
  return fstat(file_.get(), &own) == 0 && own.st_ino != named.st_ino;
}

std::optional<AgentHolder> FindAgent(const std::string& directory) {
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, directory + "/LOCK", O_RDONLY);
  const auto pid = HolderOfByte(file, kAgentByte);
  if (!pid) return std::nullopt;
  return AgentHolder{*pid, HolderOfByte(file, kOrphanByte) == pid};
}

env::Descriptor OpenAgentLog(const std::string& directory) {
  const std::string path = directory + "/agent.log";
  const auto open = [&path] {
    return env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_APPEND | O_CREAT);
  };
  env::Descriptor log = open();
  if (!IsFullAgentLog(log.get())) return log;
  rename(path.c_str(), (path + ".1").c_str());
  return open();
}

bool IsFullAgentLog(int fd) {
  struct stat info = {};
  return fstat(fd, &info) == 0 && info.st_size >= kAgentLogBytesMax;
}

}  // namespace jaco::cmd
