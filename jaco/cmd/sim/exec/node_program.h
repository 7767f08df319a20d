// A running copy of the user's server, connected by pipes.

#ifndef JACO_CMD_SIM_EXEC_NODE_PROGRAM_H_
#define JACO_CMD_SIM_EXEC_NODE_PROGRAM_H_

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {

struct NodeCommand {
  std::string text;  // A path, or a program and arguments in shell syntax.
  Duration timeout = Seconds(10);  // The real time allowed for one input.
};

// The program and its children are killed when this object is destroyed or the
// simulator dies, even by SIGKILL.
class NodeProgram {
 public:
  static absl::StatusOr<std::unique_ptr<NodeProgram>> Start(
      const NodeCommand& command);
  ~NodeProgram();
  NodeProgram(const NodeProgram&) = delete;
  NodeProgram& operator=(const NodeProgram&) = delete;

  // Queues a line for stdin and restarts the timeout.
  void Send(absl::string_view line);

  // Returns the next line of stdout. Fails with kAborted if the program exits,
  // kDeadlineExceeded if it hangs and kResourceExhausted if it prints too much.
  // The messages lack a subject, as in "crashed with exit code 1".
  absl::StatusOr<std::string> ReadLine();

  // Returns the output that has arrived but that ReadLine has not returned.
  absl::string_view unread() const {
    return absl::string_view(output_).substr(consumed_);
  }
  // Returns and forgets what the program has printed on stderr.
  std::string TakeStderr();

  // Returns true in a fork of the process that started the program. A fork must
  // not use the program, and does not kill it.
  bool inherited() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Pipe {
    bool Open();

    env::Descriptor reader;
    env::Descriptor writer;
  };

  explicit NodeProgram(Duration timeout);
  absl::Status Spawn(const std::string& command);
  // Waits until some bytes can be written or read, and transfers them.
  absl::Status Transfer();
  void DrainStderr();
  // Returns kAborted if the program has exited, or kInternal if it has crashed
  // in a way that no fault excuses.
  absl::Status CheckRunning();
  absl::Status ExplainClosedOutput();
  absl::Status ExplainTimeout();

  const Duration timeout_;
  const pid_t owner_;
  pid_t guard_ = 0;  // Also the ID of the process group.
  pid_t pid_ = 0;
  Pipe lifeline_;
  Pipe stdin_;  // Both ends stay open, so that a write cannot raise SIGPIPE.
  Pipe stdout_;
  Pipe stderr_;
  Clock::time_point deadline_;
  std::string input_;
  std::string output_;
  size_t consumed_ = 0;  // Bytes of `output_`.
  std::string log_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_NODE_PROGRAM_H_
