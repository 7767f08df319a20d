// Manages the agent's directory, which both the agent and the jacod that
// started it use:
//
//   LOCK                   locked by the running agent
//   settings               its record; see running_settings.h
//   state/                 the agent's persistent state
//   images/                image archives provided by the operator
//   alloc/, tasks/, ...    see jaco/agent/task/task_protocol.h
//   agent.log, agent.log.1 the log of an agent that jacod started

#ifndef JACO_CMD_DAEMON_AGENT_DIR_H_
#define JACO_CMD_DAEMON_AGENT_DIR_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/app/config/config.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::cmd {

// Creates the agent directory and state/ if they do not exist. If root creates
// the agent directory, other users may traverse it; a data directory created as
// its parent stays private. Returns permission_denied if the directory belongs
// to another user, or a file system error.
absl::Status MakeAgentDirectory(const Config& config);

// Returns the directory for the volumes. Operators wipe data_dir to rebuild a
// server, so a default directory inside it is renamed to DATA_DIR-volumes, and
// a symlink takes its place. It stays if data_dir is a mount point, whose
// parent may be small or temporary, or if the parent is not writable. The
// caller must hold the AgentLock.
std::string PlaceVolumes(const Config& config);

// Returns true if the volumes are inside data_dir once symlinks are resolved.
bool HasVolumesInDataDirectory(const Config& config);

// An exclusive lock on the agent directory. The lock belongs to the process,
// and child processes do not inherit it.
class AgentLock {
 public:
  // Locks `directory`. Returns conflict if another agent holds the lock, or a
  // file system error.
  static absl::StatusOr<AgentLock> Take(const std::string& directory);

  // Records, for the next jacod, that the jacod that started this agent has
  // exited.
  void MarkOrphan();
  // Returns true if the directory has been deleted or moved.
  bool IsGone() const;

 private:
  AgentLock(std::string path, env::Descriptor file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  env::Descriptor file_;
};

struct AgentHolder {
  pid_t pid = 0;  // 0 if the agent runs in another PID namespace.
  bool is_orphan = false;
};
// Returns the agent that holds the lock on `directory`, if any. An agent must
// not call this function, because closing the file would release its own lock.
std::optional<AgentHolder> FindAgent(const std::string& directory);

inline constexpr off_t kAgentLogBytesMax = 4 << 20;

// Opens agent.log for appending. If the file has reached kAgentLogBytesMax, it
// is first renamed to agent.log.1.
env::Descriptor OpenAgentLog(const std::string& directory);
bool IsFullAgentLog(int fd);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_AGENT_DIR_H_
