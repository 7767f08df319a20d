// Runs a child command on behalf of `jaco` and forwards signals to it.

#ifndef JACO_CLI_IO_CHILD_PROCESS_H_
#define JACO_CLI_IO_CHILD_PROCESS_H_

#include <sys/types.h>

#include <csignal>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace jaco::cmd {

// Blocks the termination signals for the rest of the process's life, so that
// the process can clean up before it exits. Create only one instance, before
// any thread is started.
class TerminationSignals {
 public:
  TerminationSignals();

  // Waits for a termination signal or for the exit of a child. Returns nullopt
  // if `time` passes first.
  std::optional<siginfo_t> Wait(absl::Duration time) const;
  // Returns true if `signal` is a termination signal.
  static bool IsTermination(const siginfo_t& signal) {
    return signal.si_signo != SIGCHLD;
  }

 private:
  sigset_t signals_;
};

class ChildProcess {
 public:
  using Variables = std::vector<std::pair<std::string, std::string>>;

  // Starts `command`, which is looked up in PATH. The command inherits our file
  // descriptors and our environment, plus `variables`. If the command cannot be
  // started, the exit code is set immediately (127 if not found, otherwise 126)
  // and error() returns the reason.
  //
  // The command is killed when the thread that started it exits for any reason,
  // because nothing could stop it in time after that. Linux drops this
  // guarantee for programs that change the user, such as sudo.
  ChildProcess(const std::vector<std::string>& command,
               const Variables& variables);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Returns the exit code, or nullopt while the command is running. As in a
  // shell, the code of a killed command is 128 plus the signal number. After
  // `Send`, the command counts as running until all its descendants have
  // exited; each descendant receives the signal when its parent exits.
  std::optional<int> ExitCode();
  void Send(int signal);
  const std::string& error() const { return error_; }

 private:
  pid_t pid_ = 0;
  std::optional<int> exit_code_;
  int signal_ = 0;        // The signal that was sent last.
  std::set<pid_t> told_;  // The processes that have received signal_.
  std::string error_;
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_CHILD_PROCESS_H_
