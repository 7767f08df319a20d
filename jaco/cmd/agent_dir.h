// The directory of an agent, as the agent and its jacod see it:
//
//   LOCK                   held by the agent
//   state/                 the agent's own files
//   images/                the operator's archives of images
//   alloc/, tasks/, ...    see jaco/env/posix/task_protocol.h
//   agent.log, agent.log.1 of an agent that jacod has started

#ifndef JACO_CMD_AGENT_DIR_H_
#define JACO_CMD_AGENT_DIR_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/cmd/config.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::cmd {

// Makes the directory and state/, unless they are there. Other users can pass
// one that root makes, but no data directory that it makes on the way.
// permission_denied for a directory of another user, and the errors of files.
absl::Status MakeAgentDirectory(const Config& config);

// The lock is that of the process, which its children do not inherit.
class AgentLock {
 public:
  // conflict when another agent has the directory, and the errors of files.
  static absl::StatusOr<AgentLock> Take(const std::string& directory);

  // Tells the next jacod that the one who started this agent has ended.
  void MarkOrphan();
  // Whether the directory has been deleted or moved.
  bool IsGone() const;

 private:
  AgentLock(std::string path, env::Descriptor file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  env::Descriptor file_;
};

struct AgentHolder {
  pid_t pid = 0;  // 0: it is in another name space
  bool is_orphan = false;
};
// The agent that has the directory. No agent may call this: its lock would go.
std::optional<AgentHolder> FindAgent(const std::string& directory);

inline constexpr off_t kAgentLogBytesMax = 4 << 20;

// Opens agent.log for appending. One of kAgentLogBytesMax becomes agent.log.1
// first.
env::Descriptor OpenAgentLog(const std::string& directory);
bool IsFullAgentLog(int fd);

}  // namespace jaco::cmd

#endif  // JACO_CMD_AGENT_DIR_H_
