#ifndef JACO_AGENT_NETWORK_DETACHED_PROGRAM_H_
#define JACO_AGENT_NETWORK_DETACHED_PROGRAM_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// A program that outlives the agent. Its only state is in the files `stem`.pid
// and `stem`.log, so any later object with the same `stem` adopts it. A reused
// process ID or a reboot is detected. All methods block.
class DetachedProgram {
 public:
  // The directory of `stem` must exist, and only root may write to it.
  explicit DetachedProgram(std::string stem) : stem_(std::move(stem)) {}

  bool IsRunning() const;

  // Starts a program from kSystemPath in the calling thread's network
  // namespace, in place of the one that is running. It must stay in the
  // foreground, and should print little. Polls `is_ready` for up to 20 s. If
  // that fails or the program exits, the error includes its output.
  absl::Status Start(const std::vector<std::string>& arguments,
                     absl::FunctionRef<bool()> is_ready,
                     const std::vector<std::string>& variables = {}) const;

  // Returns false if the program is not running.
  bool Signal(int number) const;

  // Sends SIGTERM, waits up to `grace` for the exit, kills the program's
  // process group, and deletes the two files.
  void Stop(Duration grace = Seconds(2)) const;

  // Returns the end of what the program has printed, on one line.
  std::string LastOutput() const;

 private:
  std::string stem_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_DETACHED_PROGRAM_H_
