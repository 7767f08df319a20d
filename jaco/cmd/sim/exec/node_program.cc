#include "jaco/cmd/sim/exec/node_program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/cmd/sim/runner/program_exit.h"
#include "jaco/cmd/sim/runner/words.h"

namespace jaco::sim {
namespace {

// The limit on one line of stdout, and on stderr in one turn.
constexpr size_t kNodeOutputBytesMax = size_t{16} << 20;

// Leads the process group of a node, and kills the group when the simulator's
// end of its stdin closes. PR_SET_PDEATHSIG would miss the node's children.
constexpr char kGuardScript[] = "read line; kill -s KILL 0";

// Runs a shell script in the process group `group`, or in a new one if that is
// 0. It inherits only `streams`, as stdin and so on. Returns an errno value.
int SpawnShell(std::string script, const std::vector<int>& streams, pid_t group,
               pid_t& pid) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  int next = 0;
  for (const int fd : streams) {
    posix_spawn_file_actions_adddup2(&files, fd, next++);
  }
  posix_spawn_file_actions_addclosefrom_np(&files, next);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  posix_spawnattr_setpgroup(&attributes, group);
  char name[] = "sh";
  char flag[] = "-c";
  char* const arguments[] = {name, flag, script.data(), nullptr};
  const int error =
      posix_spawn(&pid, "/bin/sh", &files, &attributes, arguments, environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

// Returns true if `exec` can run `command`, so that the simulator sees the
// signal that kills the program. It cannot run assignments, lists or pipelines.
bool IsPlainCommand(absl::string_view command) {
  const absl::string_view first = command.substr(0, command.find(' '));
  if (first == "exec" || absl::StrContains(first, '=')) return false;
  char quote = 0;
  for (size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (c == '\\' && quote != '\'') {
      ++i;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (absl::StrContains(";&|(\n", c)) {
      return false;
    }
  }
  return true;
}

std::string NodeScript(const std::string& command) {
  std::error_code ignored;
  const bool is_file = std::filesystem::is_regular_file(command, ignored);
  const char* const directory = absl::StrContains(command, '/') ? "" : "./";
  // Python orders sets of strings differently in each process by default.
  return absl::StrCat("export PYTHONHASHSEED=\"${PYTHONHASHSEED:-0}\"; ",
                      is_file || IsPlainCommand(command) ? "exec " : "",
                      is_file ? ShellWord(directory + command) : command);
}

void KillAndReap(pid_t pid) {
  if (pid == 0) return;
  kill(pid, SIGKILL);
  while (waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
  }
}

// Appends to `text`, and returns the result of read(2).
ssize_t ReadAvailable(int fd, std::string& text) {
  char buffer[1 << 16];
  const ssize_t size = read(fd, buffer, sizeof(buffer));
  if (size > 0) text.append(buffer, static_cast<size_t>(size));
  return size;
}

}  // namespace

bool NodeProgram::Pipe::Open() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  reader = env::Descriptor(ends[0]);
  writer = env::Descriptor(ends[1]);
  return true;
}

NodeProgram::NodeProgram(Duration timeout)
    : timeout_(timeout), owner_(getpid()) {}

absl::StatusOr<std::unique_ptr<NodeProgram>> NodeProgram::Start(
    const NodeCommand& command) {
  std::unique_ptr<NodeProgram> program(new NodeProgram(command.timeout));
  const absl::Status spawned = program->Spawn(command.text);
  if (!spawned.ok()) return spawned;
  return program;
}

absl::Status NodeProgram::Spawn(const std::string& command) {
  // If SIGCHLD was inherited as ignored, the exit status would be lost.
  signal(SIGCHLD, SIG_DFL);
  const bool opened =
      lifeline_.Open() && stdin_.Open() && stdout_.Open() && stderr_.Open();
  int error =
      opened ? SpawnShell(kGuardScript, {lifeline_.reader.get()}, 0, guard_)
             : errno;
  if (error == 0) {
    error = SpawnShell(
        NodeScript(command),
        {stdin_.reader.get(), stdout_.writer.get(), stderr_.writer.get()},
        guard_, pid_);
  }
  if (error != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot be started: ", std::strerror(error)));
  }
  for (auto* end : {&lifeline_.reader, &stdout_.writer}) {
    *end = env::Descriptor(-1);
  }
  for (const auto* end : {&stdin_.writer, &stderr_.reader}) {
    fcntl(end->get(), F_SETFL, O_NONBLOCK);
  }
  return absl::OkStatus();
}

NodeProgram::~NodeProgram() {
  if (inherited() || guard_ == 0) return;
  kill(-guard_, SIGKILL);
  KillAndReap(pid_);
  KillAndReap(guard_);
}

bool NodeProgram::inherited() const { return getpid() != owner_; }

void NodeProgram::Send(absl::string_view line) {
  absl::StrAppend(&input_, line, "\n");
  deadline_ = Clock::now() + std::chrono::nanoseconds(timeout_.nanoseconds());
}

absl::StatusOr<std::string> NodeProgram::ReadLine() {
  size_t end = output_.find('\n', consumed_);
  while (end == std::string::npos) {
    output_.erase(0, std::exchange(consumed_, 0));
    const size_t searched = output_.size();
    if (searched > kNodeOutputBytesMax) {
      return absl::ResourceExhaustedError(
          "floods stdout with a line of more than 16 MiB");
    }
    const absl::Status transferred = Transfer();
    if (!transferred.ok()) return transferred;
    end = output_.find('\n', searched);
  }
  const size_t begin = std::exchange(consumed_, end + 1);
  return output_.substr(begin, end - begin);
}

absl::Status NodeProgram::Transfer() {
  if (!input_.empty()) {
    const ssize_t size =
        write(stdin_.writer.get(), input_.data(), input_.size());
    if (size > 0) input_.erase(0, static_cast<size_t>(size));
  }
  pollfd fds[] = {{stdout_.reader.get(), POLLIN, 0},
                  {stderr_.reader.get(), POLLIN, 0},
                  {stdin_.writer.get(), POLLOUT, 0}};
  const int64_t left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline_ - Clock::now())
          .count();
  const int ready = poll(fds, input_.empty() ? 2 : 3,
                         static_cast<int>(std::max<int64_t>(left, 0)));
  if (ready == 0) return ExplainTimeout();
  JACO_CHECK(ready > 0 || errno == EINTR);
  if (fds[1].revents != 0) DrainStderr();
  if (log_.size() > kNodeOutputBytesMax) {
    return absl::ResourceExhaustedError(
        "floods stderr with more than 16 MiB in one turn");
  }
  if (fds[0].revents != 0 && ReadAvailable(fds[0].fd, output_) == 0) {
    return ExplainClosedOutput();
  }
  return absl::OkStatus();
}

void NodeProgram::DrainStderr() {
  while (log_.size() <= kNodeOutputBytesMax &&
         ReadAvailable(stderr_.reader.get(), log_) > 0) {
  }
}

std::string NodeProgram::TakeStderr() {
  DrainStderr();
  return std::exchange(log_, "");
}

absl::Status NodeProgram::CheckRunning() {
  JACO_CHECK(pid_ != 0);
  int status = 0;
  const bool exited = waitpid(pid_, &status, WNOHANG) == pid_;
  DrainStderr();
  if (!exited) return absl::OkStatus();
  pid_ = 0;
  const absl::string_view reason = FatalLineOf(log_);
  return absl::Status(IsProgramError(status, reason)
                          ? absl::StatusCode::kInternal
                          : absl::StatusCode::kAborted,
                      absl::StrCat(ExitText(status), reason.empty() ? "" : ": ",
                                   Excerpt(reason)));
}

absl::Status NodeProgram::ExplainClosedOutput() {
  do {
    const absl::Status running = CheckRunning();
    if (!running.ok()) return running;
    poll(nullptr, 0, /*timeout=*/1);
  } while (Clock::now() < deadline_);
  return absl::AbortedError("closed its stdout");
}

absl::Status NodeProgram::ExplainTimeout() {
  // A child of the program may keep stdout open after the program has exited.
  const absl::Status running = CheckRunning();
  if (!running.ok()) return running;
  int waiting = 0;
  ioctl(stdin_.reader.get(), FIONREAD, &waiting);
  const char* hint = "check that it prints \"done\" and flushes stdout";
  if (waiting > 0) hint = "it has not read its input";
  if (!output_.empty()) hint = "its last line has no newline or is not flushed";
  return absl::DeadlineExceededError(absl::StrCat(
      "hangs: its turn did not end within ", timeout_.milliseconds(),
      " ms of real time (--exec-timeout); ", hint,
      log_.empty() ? "" : "; on stderr: ", Excerpt(FatalLineOf(log_))));
}

}  // namespace jaco::sim
