#ifndef JACO_CMD_DAEMON_AGENT_LAUNCHER_H_
#define JACO_CMD_DAEMON_AGENT_LAUNCHER_H_

#include <sys/types.h>

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/app/config/config.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"

namespace jaco::cmd {

inline constexpr char kAgentName[] = "jaco-agent";
// When jacod starts an agent, it passes its own pid in kAgentParentVariable.
// `jacod --dev` also sets kAgentDevVariable.
inline constexpr char kAgentParentVariable[] = "JACO_AGENT_PARENT";
inline constexpr char kAgentDevVariable[] = "JACO_AGENT_DEV";
// How long tasks have to exit when `jacod --dev` shuts down.
inline constexpr Duration kDevStopTimeout = Seconds(1);

// Keeps an agent running next to jacod, as a separate process that outlives
// jacod. Terminates an agent left over from an earlier jacod, but leaves alone
// an agent that was started separately. Must be used on the event loop thread.
class AgentLauncher {
 public:
  struct Parts {
    const env::Clock* clock = nullptr;
    env::EventLoop* loop = nullptr;
    Logger* logger = nullptr;
    // Returns true if the server is a member of a cluster that supports jobs.
    absl::AnyInvocable<bool()> has_jobs;
  };

  // Does not take ownership of the pointers in `parts`. Starts an agent only if
  // `starts` is true.
  AgentLauncher(Config config, bool starts, bool dev, Parts parts);
  // In dev mode, stops the agent and its tasks and waits for them to exit.
  ~AgentLauncher();
  AgentLauncher(const AgentLauncher&) = delete;
  AgentLauncher& operator=(const AgentLauncher&) = delete;

 private:
  void Poll();
  void Reap();
  bool StopLeftoverAgent();
  absl::Status Spawn();
  void ScheduleRestart(absl::string_view reason);

  Config config_;
  const bool starts_, dev_;
  Parts parts_;
  std::string directory_;
  const Instant begun_;
  env::TimerId timer_ = 0;
  pid_t child_ = 0;
  Instant started_, next_start_;
  Duration pause_;
  pid_t orphan_ = 0;  // The leftover agent that was sent SIGTERM.
  Instant kill_orphan_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_AGENT_LAUNCHER_H_
