// An agent's choice of the server to call, and of the credentials to show.

#ifndef JACO_AGENT_UPLINK_H_
#define JACO_AGENT_UPLINK_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/runner.h"
#include "jaco/agent/servers.h"

namespace jaco::agent {

// An uplink stays with a server until a call fails, and then takes the next.
// Loop thread.
class Uplink {
 public:
  // The workshop outlives it, and has its identity.
  explicit Uplink(const Workshop& workshop);

  // Fills in who calls. An error is the server's, but not_found for any word
  // that the cluster does not know this host.
  void Call(jobs::AgentCall call, Duration timeout, Servers::Done done);

  // Whether the error names the host: others with its code are the server's own
  // trouble.
  bool IsAboutThisHost(const absl::Status& error) const;

  // The identity has other servers.
  void OnIdentityChanged();

  // The time to wait after so many failures in a row: short while there are
  // servers left to try, and about `max` at most.
  Duration PauseAfter(int failures, Duration max);
  Instant last_answer() const { return last_answer_; }

 private:
  Instant Now() const { return workshop_.outside.clock->Now(); }
  absl::Status OnError(const std::string& address, bool with_token,
                       absl::Status error);

  const Workshop& workshop_;
  std::vector<std::string> addresses_;  // the agent's own server first
  size_t current_ = 0;
  Instant chosen_at_;
  bool shows_token_ = false;
  Instant last_answer_;
  std::string last_error_;
  Instant last_logged_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_UPLINK_H_
