// A command that runs while `jaco` does something for it.

#ifndef JACO_CMD_CHILD_PROCESS_H_
#define JACO_CMD_CHILD_PROCESS_H_

#include <sys/types.h>

#include <csignal>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace jaco::cmd {

// Holds back the signals that ask this process to end, so that it can clean up
// first. Once a process, before its first thread; for good.
class EndSignals {
 public:
  EndSignals();

  // Waits for one, or for the end of a child; nullopt after `time`.
  std::optional<siginfo_t> Wait(absl::Duration time) const;
  // Whether it asks for an end.
  static bool AsksForEnd(const siginfo_t& signal) {
    return signal.si_signo != SIGCHLD;
  }

 private:
  sigset_t signals_;
};

class ChildProcess {
 public:
  using Variables = std::vector<std::pair<std::string, std::string>>;

  // Starts `command`, looked up as a shell does, with our files, and with these
  // variables besides our own. One that cannot be started has an exit code
  // at once: 127 when there is none, else 126; error() says why.
  // The command is killed when the thread that started it ends, by whatever:
  // nobody is there any more to end it in time. Linux forgets that for
  // programs that change the user, such as sudo.
  ChildProcess(const std::vector<std::string>& command,
               const Variables& variables);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // As shells have it: 128 and the signal for one that was killed. nullopt
  // while it runs. After a Send it runs as long as anything that it has
  // started: each of those gets the signal when its parent has ended.
  std::optional<int> ExitCode();
  void Send(int signal);
  const std::string& error() const { return error_; }

 private:
  pid_t pid_ = 0;
  std::optional<int> exit_code_;
  int signal_ = 0;        // that was sent last
  std::set<pid_t> told_;  // of it
  std::string error_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_CHILD_PROCESS_H_
