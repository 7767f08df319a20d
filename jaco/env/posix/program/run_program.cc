#include "jaco/env/posix/program/run_program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::env {
namespace {

constexpr int kWatchIntervalMs = 100;

bool PrepareStream(const Program& program, int stream, int file) {
  if (stream == STDIN_FILENO) {
    return WriteAll(file, program.input) && lseek(file, 0, SEEK_SET) == 0;
  }
  return !program.confine ||
         (ftruncate(file, static_cast<off_t>(program.output_bytes_max)) == 0 &&
          fcntl(file, F_ADD_SEALS, F_SEAL_GROW) == 0);
}

std::string CapturedText(const Program& program, const Descriptor& file) {
  if (!file.ok()) return "";
  // A sealed file has its full size from the start.
  const off_t size =
      lseek(file.get(), 0, program.confine ? SEEK_CUR : SEEK_END);
  lseek(file.get(), 0, SEEK_SET);
  return ReadRest(file.get(), std::min(static_cast<size_t>(size),
                                       program.output_bytes_max));
}

absl::StatusOr<pid_t> StartInForeground(const Program& program,
                                        const std::vector<int>& files) {
  std::vector<std::string> variables = program.variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    variables.emplace_back(*entry);
  }
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (int i = 0; i < 3; ++i) {
    if (program.streams[i] == i) continue;
    posix_spawn_file_actions_adddup2(&actions, files[i], i);
  }
  pid_t pid = 0;
  const int error = posix_spawnp(&pid, program.path.c_str(), &actions, nullptr,
                                 PointersTo(program.arguments).data(),
                                 PointersTo(variables).data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return ErrnoStatus("run", program.path, error);
  return pid;
}

absl::StatusOr<pid_t> StartConfined(const Program& program,
                                    const std::vector<int>& files) {
  const std::vector<char*> argv = PointersTo(program.arguments);
  const std::vector<char*> envp = PointersTo(program.variables);
  const pid_t pid = fork();
  if (pid < 0) return ErrnoStatus("start", program.path, errno);
  if (pid > 0) return pid;
  if (dup2(files[0], 0) >= 0 && dup2(files[1], 1) >= 0 &&
      dup2(files[2], 2) >= 0 && setsid() > 0) {
    closefrom(3);
    if (program.confine())
      execve(program.path.c_str(), argv.data(), envp.data());
  }
  const char* const reason = strerrordesc_np(errno);
  WriteAll(STDERR_FILENO, "cannot start: ");
  WriteAll(STDERR_FILENO, reason);
  _exit(1);
}

// Waits for the exit, the deadline or an error of `watch`. Leaves the process
// unreaped, so that its ID and that of its group cannot be reused.
absl::Status AwaitExit(const Program& program, pid_t pid) {
  const Descriptor process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  while (true) {
    pollfd exited = {process.get(), POLLIN};
    // Before Linux 5.3, the exit does not end this wait.
    poll(&exited, 1, process.ok() || program.watch ? kWatchIntervalMs : 1);
    siginfo_t info = {};
    const bool runs = waitid(P_PID, static_cast<id_t>(pid), &info,
                             WEXITED | WNOHANG | WNOWAIT) == 0 &&
                      info.si_pid == 0;
    const absl::Status status =
        program.watch ? program.watch() : absl::OkStatus();
    if (runs && status.ok() && PosixClock().Now() < program.deadline) continue;
    if (runs) kill(pid, SIGKILL);
    if (program.confine) kill(-pid, SIGKILL);
    return status;
  }
}

}  // namespace

absl::StatusOr<ProgramResult> RunProgram(const Program& program) {
  std::vector<int> files(program.streams.begin(), program.streams.end());
  Descriptor memory[3];
  for (int i = 0; i < 3; ++i) {
    if (files[i] != Program::kInMemory) continue;
    memory[i] =
        Descriptor(memfd_create("stream", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    files[i] = memory[i].get();
    if (files[i] < 0 || !PrepareStream(program, i, files[i])) {
      return ErrnoStatus("start", program.arguments[0], errno);
    }
  }
  const auto pid =
      program.confine ? StartConfined(program, files)
      : program.in_foreground
          ? StartInForeground(program, files)
          : Spawn(program.path, program.arguments, program.variables, files);
  if (!pid.ok()) return pid.status();
  const absl::Status watched = AwaitExit(program, *pid);
  int status = -1;
  while (waitpid(*pid, &status, 0) < 0 && errno == EINTR) continue;
  if (!watched.ok()) return watched;
  return ProgramResult{status == 0, CapturedText(program, memory[1]),
                       CapturedText(program, memory[2])};
}

}  // namespace jaco::env
