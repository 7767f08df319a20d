#include "jaco/agent/network/detached_program.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr int kReadyPollMs = 10;
constexpr int kReadyPollsMax = 2000;
constexpr int kKilledExitTimeoutMs = 5000;
constexpr off_t kLastOutputBytesMax = 400;
constexpr size_t kStartTimeField = 19;  // Counted from the process's state.

// The shell waits until the pid file is written. If the agent crashes before
// that, no program runs that the next agent would not find.
constexpr char kStartGate[] = R"(read -r go && exec "$@")";

// Returns a text that no other process has had, or an empty string.
std::string ProcessIdentity(pid_t pid) {
  const std::string text = ReadOrEmpty(absl::StrCat("/proc/", pid, "/stat"));
  const std::vector<std::string> fields =
      absl::StrSplit(text.substr(text.rfind(')') + 1), ' ', absl::SkipEmpty());
  if (fields.size() <= kStartTimeField) return "";
  return absl::StrCat(pid, " ", fields[kStartTimeField], " ",
                      ReadOrEmpty("/proc/sys/kernel/random/boot_id"));
}

struct RecordedProcess {
  // Returns true once the process has exited, and reaps it if it is a child.
  bool AwaitExit(int timeout_ms) const {
    if (!handle.ok()) return true;
    pollfd exited = {.fd = handle.get(), .events = POLLIN};
    if (TEMP_FAILURE_RETRY(poll(&exited, 1, timeout_ms)) != 1) return false;
    kill(-pid, SIGKILL);  // Its children may still hold its ports.
    waitpid(pid, nullptr, WNOHANG);
    return true;
  }

  bool Signal(int number) const {
    return syscall(SYS_pidfd_send_signal, handle.get(), number, nullptr, 0) ==
           0;
  }

  pid_t pid = 0;
  env::Descriptor handle = {};
};

RecordedProcess FindRecordedProcess(const std::string& stem) {
  const std::string identity = ReadOrEmpty(stem + ".pid");
  pid_t pid = 0;
  if (!absl::SimpleAtoi(identity.substr(0, identity.find(' ')), &pid) ||
      pid <= 1) {
    return {};
  }
  env::Descriptor handle(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  if (ProcessIdentity(pid) != identity) return {};
  return {pid, std::move(handle)};
}

absl::Status SpawnRecorded(const std::string& stem,
                           std::vector<std::string> arguments,
                           const std::vector<std::string>& variables) {
  const env::Descriptor log = env::OpenRegularAt(AT_FDCWD, stem + ".log",
                                                 O_WRONLY | O_CREAT | O_APPEND);
  int ends[2] = {};
  if (!log.ok() || pipe2(ends, O_CLOEXEC) != 0) {
    return env::ErrnoStatus("create", stem + ".log", errno);
  }
  const env::Descriptor input(ends[0]);
  env::Descriptor gate(ends[1]);
  arguments.insert(arguments.begin(), {"sh", "-c", kStartGate, "sh"});
  const auto pid = env::Spawn("/bin/sh", arguments, variables,
                              {input.get(), log.get(), log.get()});
  if (!pid.ok()) return pid.status();
  absl::Status status = ReplaceContents(stem + ".pid", ProcessIdentity(*pid));
  if (status.ok()) env::WriteAll(gate.get(), "\n");
  gate = env::Descriptor();
  if (!status.ok()) waitpid(*pid, nullptr, 0);
  return status;
}

}  // namespace

bool DetachedProgram::IsRunning() const {
  return !FindRecordedProcess(stem_).AwaitExit(0);
}

absl::Status DetachedProgram::Start(
    const std::vector<std::string>& arguments,
    absl::FunctionRef<bool()> is_ready,
    const std::vector<std::string>& variables) const {
  const std::string& name = arguments[0];
  std::vector<std::string> command = arguments;
  command[0] = FindTool(name);
  if (command[0].empty())
    return absl::NotFoundError(name + " is not installed");
  Stop();
  absl::Status status = SpawnRecorded(stem_, std::move(command), variables);
  if (!status.ok()) return status;
  const RecordedProcess process = FindRecordedProcess(stem_);
  for (int i = 0; i < kReadyPollsMax && !process.AwaitExit(kReadyPollMs); ++i) {
    if (is_ready()) return absl::OkStatus();
  }
  status = absl::UnknownError(absl::StrCat(
      name,
      IsRunning() ? " did not start in time: " : " exited: ", LastOutput()));
  Stop();
  return status;
}

bool DetachedProgram::Signal(int number) const {
  const RecordedProcess process = FindRecordedProcess(stem_);
  return !process.AwaitExit(0) && process.Signal(number);
}

void DetachedProgram::Stop(Duration grace) const {
  const RecordedProcess process = FindRecordedProcess(stem_);
  process.Signal(SIGTERM);
  if (!process.AwaitExit(static_cast<int>(grace.milliseconds()))) {
    process.Signal(SIGKILL);
    process.AwaitExit(kKilledExitTimeoutMs);
  }
  unlink((stem_ + ".pid").c_str());
  unlink((stem_ + ".log").c_str());
}

std::string DetachedProgram::LastOutput() const {
  const env::Descriptor log =
      env::OpenRegularAt(AT_FDCWD, stem_ + ".log", O_RDONLY);
  lseek(log.get(), -kLastOutputBytesMax, SEEK_END);  // Fails for a short file.
  return absl::StrJoin(
      absl::StrSplit(env::ReadRest(log.get(), kLastOutputBytesMax), '\n',
                     absl::SkipEmpty()),
      " ");
}

}  // namespace jaco::agent
