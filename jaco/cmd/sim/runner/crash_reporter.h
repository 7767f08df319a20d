// Crash reporting for a program that dies during a simulation.

#ifndef JACO_CMD_SIM_RUNNER_CRASH_REPORTER_H_
#define JACO_CMD_SIM_RUNNER_CRASH_REPORTER_H_

#include <string>

namespace jaco::sim {

// While this object exists, a failed check, a signal or a call to exit()
// flushes the output, prints the current event and the command that reproduces
// the run, and exits with the code for a crash. Only one instance may exist at
// a time.
class CrashReporter {
 public:
  explicit CrashReporter(std::string reproduction);
  ~CrashReporter();
  CrashReporter(const CrashReporter&) = delete;
  CrashReporter& operator=(const CrashReporter&) = delete;

 private:
  const std::string reproduction_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_CRASH_REPORTER_H_
