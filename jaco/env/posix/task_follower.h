#ifndef JACO_ENV_POSIX_TASK_FOLLOWER_H_
#define JACO_ENV_POSIX_TASK_FOLLOWER_H_

#include <sys/types.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/isolation_options.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/task_protocol.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// One process from Start or Attach to its end. Whether its supervisor lives is
// told by the lock of the control directory, and the end of the connection to
// it is the cue to look there.
class Follower : public std::enable_shared_from_this<Follower> {
 public:
  struct Outside {
    std::string root;
    IsolationOptions isolation;
    PosixEventLoop* loop = nullptr;
    absl::AnyInvocable<void(absl::string_view)> note;
  };

  // Without a spec the process is only followed.
  Follower(Outside* outside, ProcessId id, std::optional<ProcessSpec> spec,
           Processes::Observer observer);

  void Begin();

  void Stop(const StopPolicy& policy);
  void Signal(absl::string_view signal);
  void Renew(Instant lease);
  void Script(Descriptor order);
  // Runs `step` when the supervisor has written the files of the start, with
  // true; with false when the process has ended without having run.
  void WhenStarted(absl::AnyInvocable<void(bool)> step);

 private:
  using Kind = ProcessEnd::Kind;

  void After(Duration delay, void (Follower::*step)());
  void LookAgain();
  void Look();
  Descriptor OpenControl() const;
  void OnNoControl(int error);
  void Settle(int control, const std::optional<TaskRecord>& last);
  absl::Status Spawn(int control);
  void Listen(Descriptor connection);
  void Await();
  void Hear();
  void TellRunning();
  void Flush();
  void FlushAgain();
  bool SendWaiting();
  void End(Kind kind, absl::string_view message);
  void End(ProcessEnd end);
  void TellEnd();

  Outside& outside_;
  const ProcessId id_;
  const std::string control_path_;
  std::optional<ProcessSpec> spec_;  // while the process may have to be started
  Processes::Observer observer_;
  boost::asio::posix::stream_descriptor socket_;
  Duration pause_;
  pid_t child_ = 0;       // the supervisor, if this program has started it
  bool has_met_ = false;  // a supervisor was there
  bool has_run_ = false;
  std::vector<absl::AnyInvocable<void(bool)>> after_start_;
  std::optional<ProcessEnd> told_end_;
  // The next are on their way to the supervisor.
  std::optional<StopPolicy> stop_;
  bool stop_sent_ = false;
  std::optional<Instant> lease_;
  std::deque<std::string> signals_;
  std::deque<Descriptor> scripts_;
  bool flush_waits_ = false;
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_FOLLOWER_H_
