// The agent, which runs the tasks of one node. Real and simulated nodes use the
// same class.

#ifndef JACO_AGENT_AGENT_H_
#define JACO_AGENT_AGENT_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/agent/runner/agent_options.h"
#include "jaco/agent/runner/servers.h"
#include "jaco/base/time.h"

namespace jaco::agent {

class AllocRunner;

// Must be used on the event loop thread.
class Agent {
 public:
  Agent(AgentOptions options, const AgentDeps& outside);
  // The agent may be destroyed at any time, together with its event loop.
  // Running tasks are not affected.
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // Loads the agent's files, reattaches to the tasks of a previous agent, and
  // starts polling for work. Calls `started` once. If that reports an error,
  // the agent does nothing further.
  void Start(absl::AnyInvocable<void(absl::Status)> started);

  // Replaces the node's facts. The next poll sends them to the servers. If the
  // address has changed, the tasks that were given the old one are restarted.
  void SetFacts(jobs::HostFacts facts);

  // Sends `lookup` to a server. The agent must have started, and only one such
  // call may be in progress.
  void LookUp(jobs::Lookup lookup, Duration timeout, Servers::Done done);

  // Returns the servers' API addresses that the agent knows, without a token.
  std::vector<Destination> ApiServers() const;

  // Returns the node ID, which is empty until the agent has started.
  const std::string& host_id() const;
  // Returns true if no task is running or waiting to start, and the node has no
  // mesh or ingress to maintain.
  bool IsIdle() const;
  // Returns the runner of an allocation, or null if it is not on this node.
  const AllocRunner* FindRunner(const std::string& id) const;
  // Returns when a server last responded, even with an error. Before the first
  // response, returns the agent's start time.
  Instant last_answer() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_AGENT_H_
