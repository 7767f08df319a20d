// A forked process that runs simulations. If a failed check, an endless run or
// a lack of memory kills the child, the parent learns the cause and the event.

#ifndef JACO_CMD_SIM_RUNNER_CHILD_H_
#define JACO_CMD_SIM_RUNNER_CHILD_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/subject.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// A run that uses more CPU time than this counts as a crash.
inline constexpr int kSeedSecondsMax = 120;

class Child {
 public:
  Child() = default;
  ~Child() { Kill(); }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Forks a child that calls `work` with the write end of a pipe and then exits
  // with code 0. The child's output is captured. If the system is out of file
  // descriptors or processes, the caller prints an error and exits with code 1,
  // or with the code given to SetUsageExitCode.
  void Start(const std::function<void(int fd)>& work);
  static void SetUsageExitCode(int code);
  bool running() const { return pid_ != 0; }
  // Returns the read end of the pipe.
  int fd() const { return fd_; }
  // Waits for the child after its pipe has closed. Records in `report` the
  // event at which it died and the cause: a failed check, a sanitizer report or
  // a signal. Returns true if the run may not be at fault and should be
  // retried, for example if the system killed the child or it was suspended for
  // hours.
  bool Reap(SeedReport& report);
  void Kill();

  // Returns true if this program was built with a sanitizer. Only a parent
  // process can capture all sanitizer reports.
  static bool HasSanitizer();
  // Called in the child before each run. Limits the run to `seconds` of CPU
  // time.
  static void LimitRun(int seconds);
  // Called in the child to send a run's result to the parent. Exits instead if
  // the parent is gone or a sanitizer reported an error during the run.
  static void Write(int fd, absl::string_view data);

 private:
  void Close();

  pid_t pid_ = 0;
  int fd_ = -1;
  int printed_ = -1;  // In-memory file that captures the child's output.
  RunMoment* moment_ = nullptr;  // Memory shared with the child.
};

// Waits up to a second until some of the pipes are readable or closed, and
// returns their indexes in `fds`. Entries of -1 are ignored.
std::vector<size_t> WaitForAny(const std::vector<int>& fds);

// Runs one scenario in a separate process.
SeedReport RunInChild(const Subject& subject, const Scenario& scenario,
                      uint64_t last_event = Subject::kNoEvent);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_CHILD_H_
