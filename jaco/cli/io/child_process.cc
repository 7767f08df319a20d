#include "jaco/cli/io/child_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/process_table.h"

namespace jaco::cmd {
namespace {

constexpr int kNotFound = 127;
constexpr int kNotRun = 126;
constexpr int kKilled = 128;

std::vector<std::string> EnvironmentWith(
    const ChildProcess::Variables& variables) {
  std::vector<std::string> entries;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const bool is_ours =
        std::any_of(variables.begin(), variables.end(), [&](const auto& ours) {
          return absl::StartsWith(*entry, absl::StrCat(ours.first, "="));
        });
    if (!is_ours) entries.emplace_back(*entry);
  }
  for (const auto& [name, value] : variables) {
    entries.push_back(absl::StrCat(name, "=", value));
  }
  return entries;
}

// Executes the command in the forked child, so it may use only
// async-signal-safe calls and must not allocate. If exec fails, writes errno to
// `report`; otherwise exec closes `report`.
[[noreturn]] void ExecCommand(const std::vector<char*>& words,
                              const std::vector<char*>& environment,
                              pid_t parent, int report) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  // Exit if the parent died before prctl took effect.
  if (getppid() != parent) _exit(kKilled + SIGKILL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  signal(SIGPIPE, SIG_DFL);
  execvpe(words[0], words.data(), environment.data());
  const int error = errno;
  if (write(report, &error, sizeof(error)) < 0) _exit(kNotRun);
  _exit(kNotFound);
}

// Returns the errno that the child reported, or 0 if exec succeeded.
int ReadError(int report) {
  int error = 0;
  ssize_t size = 0;
  do {
    size = read(report, &error, sizeof(error));
  } while (size < 0 && errno == EINTR);
  return size == sizeof(error) ? error : 0;
}

}  // namespace

TerminationSignals::TerminationSignals() {
  sigemptyset(&signals_);
  sigaddset(&signals_, SIGCHLD);
  // Skip signals that `nohup` or a shell has set to be ignored.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction action = {};
    sigaction(signal, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&signals_, signal);
  }
  sigprocmask(SIG_BLOCK, &signals_, nullptr);
}

std::optional<siginfo_t> TerminationSignals::Wait(absl::Duration time) const {
  const timespec limit = absl::ToTimespec(std::max(time, absl::ZeroDuration()));
  siginfo_t signal = {};
  if (sigtimedwait(&signals_, &signal, &limit) < 0) return std::nullopt;
  return signal;
}

ChildProcess::ChildProcess(const std::vector<std::string>& command,
                           const Variables& variables) {
  const std::vector<std::string> environment = EnvironmentWith(variables);
  const std::vector<char*> words = env::PointersTo(command);
  const std::vector<char*> entries = env::PointersTo(environment);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  int report[2] = {-1, -1};
  if (pipe2(report, O_CLOEXEC) == 0) {
    const pid_t parent = getpid();
    pid_ = fork();
    if (pid_ == 0) ExecCommand(words, entries, parent, report[1]);
  }
  const int forked = pid_ > 0 ? 0 : errno;
  close(report[1]);
  const int error = forked != 0 ? forked : ReadError(report[0]);
  close(report[0]);
  if (error == 0) return;
  if (pid_ > 0) waitpid(pid_, nullptr, 0);
  exit_code_ = error == ENOENT ? kNotFound : kNotRun;
  error_ = absl::StrCat("cannot run ", command[0], ": ",
                        std::generic_category().message(error));
}

std::optional<int> ChildProcess::ExitCode() {
  int status = 0;
  pid_t ended = 0;
  while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
    told_.erase(ended);
    if (ended != pid_ || exit_code_.has_value()) continue;
    exit_code_ =
        WIFEXITED(status) ? WEXITSTATUS(status) : kKilled + WTERMSIG(status);
  }
  if (signal_ == 0 || ended < 0 || !exit_code_.has_value()) return exit_code_;
  for (const pid_t orphan : env::Children()) {
    if (told_.insert(orphan).second) kill(orphan, signal_);
  }
  return std::nullopt;
}

void ChildProcess::Send(int signal) {
  signal_ = signal;
  told_.clear();
  if (!exit_code_.has_value()) kill(pid_, signal);
}

}  // namespace jaco::cmd
