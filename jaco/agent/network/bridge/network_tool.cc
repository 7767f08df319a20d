#include "jaco/agent/network/bridge/network_tool.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr int kNetworkToolTimeoutMs = 30'000;
constexpr size_t kNetworkOutputBytesMax = 16 << 20;
constexpr size_t kNetworkErrorBytesMax = 300;

// Returns true if the child exits in time and with status 0.
bool AwaitNetworkTool(int pid) {
  const env::Descriptor process(
      static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  pollfd exited = {.fd = process.get(), .events = POLLIN};
  if (process.ok() && poll(&exited, 1, kNetworkToolTimeoutMs) == 0) {
    kill(pid, SIGKILL);
  }
  int status = 0;
  return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) == pid && status == 0;
}

std::string ReadFromStart(const env::Descriptor& file) {
  lseek(file.get(), 0, SEEK_SET);
  return env::ReadRest(file.get(), kNetworkOutputBytesMax);
}

std::string OnOneLine(absl::string_view text) {
  return absl::StrJoin(
             absl::StrSplit(text, absl::ByAnyChar(" \t\n"), absl::SkipEmpty()),
             " ")
      .substr(0, kNetworkErrorBytesMax);
}

}  // namespace

std::string FindNetworkTool(absl::string_view name, absl::string_view path) {
  for (const absl::string_view directory : absl::StrSplit(path, ':')) {
    std::string program = absl::StrCat(directory, "/", name);
    if (access(program.c_str(), X_OK) == 0) return program;
  }
  return "";
}

absl::StatusOr<std::string> RunNetworkTool(const NetworkCommand& command) {
  const std::string& name = command.arguments[0];
  const std::string program = FindNetworkTool(name, command.path);
  if (program.empty()) return absl::NotFoundError(name + " is not installed");
  const env::Descriptor in(memfd_create("in", MFD_CLOEXEC));
  const env::Descriptor out(memfd_create("out", MFD_CLOEXEC));
  const env::Descriptor err(memfd_create("err", MFD_CLOEXEC));
  if (!env::WriteAll(in.get(), command.input) ||
      lseek(in.get(), 0, SEEK_SET) != 0) {
    return env::ErrnoStatus("write the input of", name, errno);
  }
  const auto pid = env::Spawn(program, command.arguments, command.variables,
                              {in.get(), out.get(), err.get()});
  if (!pid.ok()) return pid.status();
  if (AwaitNetworkTool(*pid)) return ReadFromStart(out);
  const std::string said = OnOneLine(ReadFromStart(err) + ReadFromStart(out));
  return absl::UnknownError(absl::StrCat(
      program, " failed: ", said.empty() ? "it crashed or timed out" : said));
}

absl::Status SetNetworkParameter(absl::string_view name,
                                 absl::string_view value) {
  const std::string path = absl::StrCat("/proc/sys/net/", name);
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_WRONLY);
  if (file.ok() && env::WriteAll(file.get(), value)) return absl::OkStatus();
  return env::ErrnoStatus("write", path, errno);
}

}  // namespace jaco::agent
