#ifndef JACO_AGENT_SERVERS_H_
#define JACO_AGENT_SERVERS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/jobs/agent.pb.h"

namespace jaco::agent {

struct Destination {
  std::string address;  // host:port of an API; empty: the agent's own server
  std::string token;    // secret; the own server needs none
  std::string authorities;  // PEM; whom they vouch for is trusted
};

// An agent's way to servers. Twins: net::AgentLink, and the simulator's. Loop
// thread.
class Servers {
 public:
  // An agent has no more than so many calls under way.
  static constexpr int kCallsMax = 6;

  using Done = absl::AnyInvocable<void(absl::StatusOr<jobs::Work>)>;

  virtual ~Servers() = default;

  // `done` runs once, on the loop, after this has returned and within
  // `timeout`, but not after the destructor. An error is the server's, with its
  // code, or peer_unreachable or peer_untrusted when there was no answer.
  virtual void Call(const Destination& to, const jobs::AgentCall& call,
                    Duration timeout, Done done) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SERVERS_H_
