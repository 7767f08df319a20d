// Starts the processes of a server, and reuses those that support `reset`.

#ifndef JACO_CMD_SIM_EXEC_NODE_POOL_H_
#define JACO_CMD_SIM_EXEC_NODE_POOL_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/cmd/sim/exec/node_program.h"

namespace jaco::sim {

class NodePool {
 public:
  explicit NodePool(NodeCommand command) : command_(std::move(command)) {}

  // Returns a process that is waiting for `init`.
  absl::StatusOr<std::unique_ptr<NodeProgram>> Acquire();
  // Takes back a process whose last turn has ended.
  void Release(std::unique_ptr<NodeProgram> program);

  // Returns the server's declaration. `Acquire` must have succeeded once.
  const NodeDescription& description() const { return *description_; }

 private:
  // Runs the turn of `hello` or `reset`, which are outside simulated time.
  absl::Status Prepare(NodeProgram& program, absl::string_view type);

  const NodeCommand command_;
  std::optional<NodeDescription> description_;
  std::vector<std::unique_ptr<NodeProgram>> idle_;
};

// Returns the kInvalidArgument error for a line that breaks the protocol.
absl::Status InvalidNodeLine(absl::string_view line, absl::string_view why);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_NODE_POOL_H_
