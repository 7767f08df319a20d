#ifndef JACO_AGENT_RUNNER_SERVERS_H_
#define JACO_AGENT_RUNNER_SERVERS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/agent.pb.h"

namespace jaco::agent {

struct Destination {
  // The host:port of a server's API, or empty for the agent's own server.
  std::string address;
  std::string token;  // A secret. The agent's own server does not need one.
  std::string authorities;  // The CA certificates to trust, in PEM format.
};

// The interface through which an agent calls servers. It is implemented by
// AgentLink and by the simulator. Must be used on the event loop thread.
class Servers {
 public:
  // The maximum number of calls that an agent has in flight.
  static constexpr int kCallsMax = 12;
  // How many of those may be results of client requests. The others are a poll,
  // two reports, a transfer, an exec step, a call about certificates, and
  // lookups for templates, DNS and the catalog.
  static constexpr int kResultsMax = kCallsMax - 9;

  using Done = absl::AnyInvocable<void(absl::StatusOr<jobs::Work>)>;

  virtual ~Servers() = default;

  // Sends `call`. `done` runs once on the event loop, after this method returns
  // and within `timeout`, unless this object is destroyed first. An error is
  // either the server's own, or peer_unreachable or peer_untrusted if there was
  // no response.
  virtual void Call(const Destination& to, const jobs::AgentCall& call,
                    Duration timeout, Done done) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SERVERS_H_
