#ifndef JACO_CMD_AGENT_LAUNCHER_H_
#define JACO_CMD_AGENT_LAUNCHER_H_

#include <sys/types.h>

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/cmd/config.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"

namespace jaco::cmd {

inline constexpr char kAgentName[] = "jaco-agent";
// An agent that jacod has started finds jacod's pid in the first of these
// variables. The second is set by `jacod --dev`.
inline constexpr char kAgentParentVariable[] = "JACO_AGENT_PARENT";
inline constexpr char kAgentDevVariable[] = "JACO_AGENT_DEV";
// The tasks of `jacod --dev` have so long to end when it does.
inline constexpr Duration kDevStopTimeout = Seconds(1);

// Keeps an agent running beside jacod, as a process that outlives it. An agent
// that an earlier jacod has left is ended, and one that somebody else has
// started is left alone. Loop thread.
class AgentLauncher {
 public:
  struct Parts {
    const env::Clock* clock = nullptr;
    env::EventLoop* loop = nullptr;
    Logger* logger = nullptr;
    // Whether the server is a member of a cluster that knows jobs.
    absl::AnyInvocable<bool()> has_jobs;
  };

  // The pointers are borrowed. No agent is started unless `starts`.
  AgentLauncher(Config config, bool starts, bool dev, Parts parts);
  // With `dev` the agent and its tasks are ended, and waited for.
  ~AgentLauncher();
  AgentLauncher(const AgentLauncher&) = delete;
  AgentLauncher& operator=(const AgentLauncher&) = delete;

 private:
  void Look();
  void Reap();
  bool MakeWay();
  absl::Status Spawn();
  void PauseAfter(absl::string_view reason);

  Config config_;
  const bool starts_, dev_;
  Parts parts_;
  std::string directory_;
  const Instant begun_;
  env::TimerId timer_ = 0;
  pid_t child_ = 0;
  Instant started_, next_start_;
  Duration pause_;
  pid_t orphan_ = 0;  // that was told to end
  Instant kill_orphan_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_AGENT_LAUNCHER_H_
