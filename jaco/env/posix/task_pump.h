#ifndef JACO_ENV_POSIX_TASK_PUMP_H_
#define JACO_ENV_POSIX_TASK_PUMP_H_

#include <array>
#include <csignal>
#include <optional>
#include <string>
#include <thread>

#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/task_logs.h"
#include "jaco/env/posix/task_protocol.h"

namespace jaco::env {

// The pump tells the main thread by this signal that a directory is gone.
inline constexpr int kHomelessSignal = SIGUSR1;

// Carries the task's output into its files and watches its directories, on a
// thread of its own: a disk that hangs does not keep a lease from ending.
class Pump {
 public:
  Pump(const TaskOrder& order, std::array<Descriptor, 2> pipes);

  // Waits until all output is in the files.
  ~Pump();

 private:
  void Run();
  void OpenWriters();
  bool Wait();
  bool Carry(size_t stream);
  bool IsHomeless() const;

  const TaskOrder& order_;
  const std::string allocation_, control_;
  const PosixClock clock_;
  std::array<Descriptor, 2> pipes_;
  std::array<std::optional<LogWriter>, 2> writers_;
  const Descriptor finish_;
  std::thread thread_;
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_PUMP_H_
