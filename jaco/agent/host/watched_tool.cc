#include "jaco/agent/host/watched_tool.h"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr off_t kCapturedBytesMax = 1 << 20;
constexpr size_t kToolErrorBytesMax = 300;
constexpr int kWatchIntervalMs = 100;
constexpr char kReachableDirectory[] = "/var/tmp";

// Returns a file in memory that cannot grow beyond kCapturedBytesMax.
env::Descriptor NewCapture() {
  env::Descriptor file(memfd_create("output", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (!file.ok() || ftruncate(file.get(), kCapturedBytesMax) != 0 ||
      fcntl(file.get(), F_ADD_SEALS, F_SEAL_GROW) != 0) {
    return {};
  }
  return file;
}

std::string CapturedText(const env::Descriptor& file) {
  const off_t size = lseek(file.get(), 0, SEEK_CUR);
  lseek(file.get(), 0, SEEK_SET);
  return env::ReadRest(file.get(), static_cast<size_t>(size));
}

// Makes the working directory reachable by an absolute path, which git needs.
// Without the right to mount, that depends on the modes of its parents.
bool MakeDirectoryReachable() {
  const bool is_mounted =
      unshare(CLONE_NEWNS) == 0 &&
      mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
      mount(".", kReachableDirectory, nullptr, MS_BIND, nullptr) == 0;
  return !is_mounted || chdir(kReachableDirectory) == 0;
}

bool DropPrivileges(uid_t user) {
  return MakeDirectoryReachable() && setgroups(0, nullptr) == 0 &&
         setgid(user) == 0 && setuid(user) == 0 &&
         prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

// Runs between fork and exec, so it must not allocate.
bool PrepareChild(const ToolCall& call, const int (&files)[3]) {
  for (int i = 0; i < 3; ++i) {
    if (dup2(files[i], i) < 0) return false;
  }
  closefrom(3);
  umask(022);
  signal(SIGPIPE, SIG_DFL);
  signal(SIGXFSZ, SIG_IGN);
  const rlimit size = {call.file_bytes_max, call.file_bytes_max};
  // This fails only if a lower limit already applies.
  setrlimit(RLIMIT_FSIZE, &size);
  return setsid() > 0 && chdir(call.directory.c_str()) == 0 &&
         (!call.user || DropPrivileges(*call.user)) &&
         prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
}

absl::StatusOr<std::string> FindInSystemPath(const std::string& name) {
  for (const absl::string_view place : absl::StrSplit(kSystemPath, ':')) {
    std::string program = absl::StrCat(place, "/", name);
    if (access(program.c_str(), X_OK) == 0) return program;
  }
  return absl::FailedPreconditionError(
      absl::StrCat(name, " is not installed on this node"));
}

absl::StatusOr<pid_t> StartTool(const ToolCall& call, const int (&files)[3]) {
  const auto program = FindInSystemPath(call.arguments[0]);
  if (!program.ok()) return program.status();
  std::vector<std::string> variables = env::WithFetchVariables(call.variables);
  variables.push_back(absl::StrCat("PATH=", kSystemPath));
  // curl and git read this one variable only in lower case.
  const char* const proxy = getenv("HTTP_PROXY");
  if (proxy != nullptr && getenv("http_proxy") == nullptr) {
    variables.push_back(absl::StrCat("http_proxy=", proxy));
  }
  variables.emplace_back("LC_ALL=C.UTF-8");
  const std::vector<char*> argv = env::PointersTo(call.arguments);
  const std::vector<char*> envp = env::PointersTo(variables);
  const pid_t pid = fork();
  if (pid < 0) return env::ErrnoStatus("start", *program, errno);
  if (pid > 0) return pid;
  if (PrepareChild(call, files))
    execve(program->c_str(), argv.data(), envp.data());
  const char* const reason = strerrordesc_np(errno);
  env::WriteAll(STDERR_FILENO, "cannot start: ");
  env::WriteAll(STDERR_FILENO, reason);
  _exit(1);
}

// Leaves the process unreaped, so that the ID of its group cannot be reused.
absl::Status AwaitExit(pid_t pid, absl::FunctionRef<absl::Status()> watch) {
  const env::Descriptor process(
      static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  while (true) {
    pollfd exited = {process.get(), POLLIN};
    poll(&exited, 1, kWatchIntervalMs);
    siginfo_t info = {};
    const bool runs = waitid(P_PID, static_cast<id_t>(pid), &info,
                             WEXITED | WNOHANG | WNOWAIT) == 0 &&
                      info.si_pid == 0;
    const absl::Status status = watch();
    if (!status.ok() || !runs) return status;
  }
}

// The tools print the cause first. Warnings and advice may surround it.
absl::Status ToolError(const std::string& tool, absl::string_view log) {
  std::string cause = "failed without an error message";
  for (const absl::string_view line :
       absl::StrSplit(log, '\n', absl::SkipWhitespace())) {
    cause = std::string(line.substr(0, kToolErrorBytesMax));
    if (!absl::StartsWithIgnoreCase(line, "warning:") &&
        !absl::StrContains(line, "Removing leading")) {
      break;
    }
  }
  return absl::UnknownError(
      absl::StartsWith(cause, tool) ? cause : absl::StrCat(tool, ": ", cause));
}

}  // namespace

absl::StatusOr<std::string> RunWatchedTool(
    const ToolCall& call, absl::FunctionRef<absl::Status()> watch) {
  const env::Descriptor in(memfd_create("input", MFD_CLOEXEC));
  const env::Descriptor out = NewCapture();
  const env::Descriptor err = NewCapture();
  if (!in.ok() || !out.ok() || !err.ok() ||
      !env::WriteAll(in.get(), call.input) ||
      lseek(in.get(), 0, SEEK_SET) != 0) {
    return env::ErrnoStatus("start", call.arguments[0], errno);
  }
  const auto pid = StartTool(
      call, {in.get(), call.output < 0 ? out.get() : call.output, err.get()});
  if (!pid.ok()) return pid.status();
  const absl::Status watched = AwaitExit(*pid, watch);
  kill(*pid, SIGKILL);  // The child may not have created its group yet.
  kill(-*pid, SIGKILL);
  int status = -1;
  while (waitpid(*pid, &status, 0) < 0 && errno == EINTR) continue;
  if (!watched.ok()) return watched;
  if (status != 0) return ToolError(call.arguments[0], CapturedText(err));
  return CapturedText(out);
}

}  // namespace jaco::agent
