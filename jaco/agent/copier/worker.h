// A worker is a single-threaded process that an agent starts for one step or
// one incoming connection. All code in a worker may block and fork.

#ifndef JACO_AGENT_COPIER_WORKER_H_
#define JACO_AGENT_COPIER_WORKER_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {

inline constexpr char kWorkerArgument[] = "--copy-volumes";
inline constexpr char kWorkerName[] = "jaco-copy";

// A worker reads a WorkOrder from its standard input, and writes a VolumeResult
// to its standard output. It is cancelled when the agent closes kAgentFd.
inline constexpr int kAgentFd = 3;
inline constexpr int kConnectionFd = 4;

// A worker sends these words on kAgentFd; see SendTaskMessage.
inline constexpr char kProgressWord[] = "progress";  // With two byte counts.
inline constexpr char kGrantWord[] = "grant";        // With the operation's ID.
// The agent responds with a file that lists the writers' control directories.
inline constexpr char kPauseWord[] = "pause";
inline constexpr char kResumeWord[] = "resume";

// Paths below the agent's directory.
inline constexpr char kCopierDirectory[] = "/copies";
inline constexpr char kPausedDirectory[] = "/copies/paused";

class Worker {
 public:
  Worker(WorkOrder order, int agent)
      : order_(std::move(order)), agent_(agent) {}

  const WorkOrder& order() const { return order_; }
  const jobs::VolumeStep& step() const { return order_.step(); }
  jobs::VolumeResult& result() { return result_; }

  // Returns the path of a name in the directory of the volumes.
  std::string PathOf(absl::string_view name) const;
  // Returns the step's temporary directory, which is on the volumes' disk. It
  // may be missing if that disk is full.
  std::string Scratch() const;
  // Returns a file about a volume's directory, which is deleted after it.
  std::string StatePath(absl::string_view directory,
                        absl::string_view name) const;
  // Waits for an earlier worker of this step, and returns the lock on an empty
  // Scratch(). Also deletes the files that other workers have left.
  env::Descriptor TakeScratch() const;

  // Waits for poll events. Fails with kDeadlineExceeded or kCancelled.
  absl::Status Await(int fd, int16_t events, Duration timeout) const;
  // Fails only with kCancelled.
  absl::Status Sleep(Duration time) const;

  void Tell(absl::string_view word, absl::string_view rest = "") const;
  // Adds to the result's warning.
  void Warn(absl::string_view text);
  void SetProgress(uint64_t bytes_done);
  // Announces a pause, and returns the control directories of its tasks.
  absl::StatusOr<std::vector<std::string>> AskForWriters() const;

 private:
  const WorkOrder order_;
  const int agent_;
  jobs::VolumeResult result_;
  Instant next_progress_;
};

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_WORKER_H_
