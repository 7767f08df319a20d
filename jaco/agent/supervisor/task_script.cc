#include "jaco/agent/supervisor/task_script.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

// The size of the buffer that receives a script request. It is larger than a
// socket buffer, so any request fits.
constexpr size_t kScriptOrderBytesMax = 256 << 10;
constexpr size_t kScriptReadBytes = 64 << 10;
constexpr useconds_t kScriptKillPauseMicroseconds = 2000;

// Waits for the script to exit and stores the start of its output. Returns
// false if the deadline passes or the requester disconnects first.
bool AwaitScript(pid_t pid, int out, int channel, Instant until,
                 std::string* output) {
  const env::Descriptor process(
      static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  pollfd entries[] = {
      {process.get(), POLLIN}, {channel, POLLRDHUP}, {out, POLLIN}};
  while (entries[0].revents == 0) {
    const int64_t left = (until - env::PosixClock().Now()).milliseconds() + 1;
    if (left <= 0 || entries[1].revents != 0) return false;
    poll(entries, 3, static_cast<int>(left));
    *output += env::ReadRest(out, kScriptReadBytes)
                   .substr(0, kTaskMessageBytesMax - output->size());
  }
  return true;
}

ProbeResult RunScript(int channel, const ScriptRunner& way) {
  std::string text(kScriptOrderBytesMax, '\0');
  const ssize_t size = recv(channel, text.data(), text.size(), MSG_DONTWAIT);
  text.resize(size < 0 ? 0 : static_cast<size_t>(size));
  const auto launch_spec = DecodeLaunchSpec(text);
  if (!launch_spec)
    return {false, "the task's supervisor runs a different version"};
  const Instant until = launch_spec->spec.lease;
  if (env::PosixClock().Now() >= until) return {false, "the script timed out"};
  int out[2];
  if (pipe2(out, O_CLOEXEC) != 0 || fcntl(out[0], F_SETFL, O_NONBLOCK) != 0) {
    return {false, absl::StrCat("cannot make a pipe: ", env::ErrnoText(errno))};
  }
  const auto pid = way.start(launch_spec->spec, out[1]);
  if (!pid.ok()) return {false, std::string(pid.status().message())};
  if (*pid == 0) return {true, "the image has no HEALTHCHECK"};
  std::string output;
  const bool has_ended = AwaitScript(*pid, out[0], channel, until, &output);
  const int code = EndScript(*pid);
  absl::StripAsciiWhitespace(&output);
  if (!has_ended) return {false, "the script timed out"};
  if (code == 0) return {true, output};
  return {false,
          absl::StrCat("exit code ", code, output.empty() ? "" : ": ", output)};
}

}  // namespace

// The script has not been reaped yet, so its group ID cannot have been reused.
int EndScript(pid_t pid) {
  kill(-pid, SIGKILL);
  kill(pid, SIGKILL);
  int status = 0;
  waitpid(pid, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

void EndOrphans() {
  for (pid_t pid = 0; (pid = waitpid(-1, nullptr, WNOHANG)) >= 0;) {
    if (pid > 0) continue;
    KillChildren();
    usleep(kScriptKillPauseMicroseconds);
  }
}

// Forking is safe here: the supervisor's other thread only takes malloc's
// locks, which fork releases in the child.
bool ForkHelper(int channel) {
  const pid_t supervisor = getpid();
  if (fork() != 0) return false;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (getppid() != supervisor) _exit(1);
  env::KeepOnly({channel});
  return true;
}

void ForkScript(int channel, const ScriptRunner& way) {
  if (!ForkHelper(channel)) return;
  const ProbeResult result = RunScript(channel, way);
  way.sweep();
  EndOrphans();
  SendTaskMessage(channel, result.passed ? kPassedWord : kFailedWord,
                  result.output);
  _exit(0);
}

}  // namespace jaco::agent
