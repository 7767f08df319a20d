// Runs ip, nft and CNI plugins, which take their requests on standard input.

#ifndef JACO_AGENT_NETWORK_BRIDGE_NETWORK_TOOL_H_
#define JACO_AGENT_NETWORK_BRIDGE_NETWORK_TOOL_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/host/host_tool.h"

namespace jaco::agent {

// Returns the path of a program, or an empty string if none of the directories
// in `path` has it.
std::string FindNetworkTool(absl::string_view name,
                            absl::string_view path = kSystemPath);

struct NetworkCommand {
  std::vector<std::string> arguments;
  std::string input = {};
  std::vector<std::string> variables = {};
  absl::string_view path = kSystemPath;
};

// Blocks until the program has exited, and returns its output. Kills it after
// 30 seconds. An error includes what the program printed.
absl::StatusOr<std::string> RunNetworkTool(const NetworkCommand& command);

// Sets a kernel parameter in the calling thread's network namespace. `name` is
// relative to /proc/sys/net.
absl::Status SetNetworkParameter(absl::string_view name,
                                 absl::string_view value);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_NETWORK_TOOL_H_
