// Runs rsync, restic and their helpers in a root directory that holds only the
// host's programs and the directories that they are meant to use.

#ifndef JACO_AGENT_COPIER_CONFINED_TOOL_H_
#define JACO_AGENT_COPIER_CONFINED_TOOL_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/worker.h"

namespace jaco::agent::copier {

struct Tool {
  std::vector<std::string> arguments;
  std::vector<std::string> variables = {};  // Secrets belong here.
  // These directories have their usual paths. The kernel follows no symlink and
  // opens no device in them.
  std::vector<std::string> readable = {};
  std::vector<std::string> writable = {};
  std::string directory = "/";
  // A socket. A server has it as its standard input and output, and a client
  // as descriptor 3.
  int connection = -1;
  bool is_server = false;
  // If true, the tool gets a PID namespace, and a /proc for that namespace.
  bool has_own_pids = false;
  // An agent without root that cannot create a user namespace runs a tool
  // unconfined, as it runs its tasks, unless this is set.
  bool needs_confinement = false;
  // Receives each line of the standard output.
  std::function<void(absl::string_view)> on_line = {};
  // Called about every 20 ms. An error stops the tool.
  std::function<absl::Status()> watch = {};
  // If set, the tool is killed once `on_line` has received this line.
  std::string last_line = {};
};

struct ToolExit {
  int code = 0;
  std::string errors;  // The beginning and the end of the standard error.
};

// Fails with the name of the package to install if a program is missing.
absl::StatusOr<std::string> FindProgram(const Worker& worker,
                                        const std::string& name);

// Waits for the tool. Fails if it cannot be started, or has been stopped.
absl::StatusOr<ToolExit> RunConfined(const Worker& worker, const Tool& tool);

// Returns the cause of a tool's failure, or OK if it exited with code 0.
absl::Status StatusOfExit(absl::string_view name,
                          const absl::StatusOr<ToolExit>& exit);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_CONFINED_TOOL_H_
