#ifndef JACO_AGENT_SUPERVISOR_LOG_PUMP_H_
#define JACO_AGENT_SUPERVISOR_LOG_PUMP_H_

#include <array>
#include <csignal>
#include <optional>
#include <string>
#include <thread>

#include "jaco/agent/task/log_times.h"
#include "jaco/agent/task/task_logs.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {

// The pump sends this signal to the main thread if a task directory is deleted.
inline constexpr int kDirectoryDeletedSignal = SIGUSR1;

// Copies the task's output to its log files and watches its directories. Runs
// on its own thread so that a hung disk cannot delay the expiry of a lease.
class LogPump {
 public:
  LogPump(const LaunchSpec& launch_spec, std::array<env::Descriptor, 2> pipes);

  // Waits until all output has been written.
  ~LogPump();

 private:
  void Run();
  void OpenWriters();
  bool Wait();
  bool Carry(size_t stream);
  LogOffsets Ends() const { return {writers_[0]->end(), writers_[1]->end()}; }
  bool IsDirectoryDeleted() const;

  const LaunchSpec& launch_spec_;
  const std::string allocation_, control_;
  const env::PosixClock clock_;
  std::array<env::Descriptor, 2> pipes_;
  std::array<std::optional<LogWriter>, 2> writers_;
  std::optional<LogTimesWriter> times_;  // Set if the writers are.
  const env::Descriptor finish_;
  std::thread thread_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_LOG_PUMP_H_
