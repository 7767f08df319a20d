// One agent: the object that runs the tasks of a real host, and of each
// simulated one.

#ifndef JACO_AGENT_AGENT_H_
#define JACO_AGENT_AGENT_H_

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/agent/agent_options.h"
#include "jaco/agent/servers.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Loop thread.
class Agent {
 public:
  Agent(AgentOptions options, const AgentOutside& outside);
  // The agent may end at any instant, with its loop: no task is touched.
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // Reads the agent's files, follows the tasks that an earlier one has left,
  // and asks for work. `started` runs once; after an error the agent does
  // nothing.
  void Start(absl::AnyInvocable<void(absl::Status)> started);

  // The id is empty until the agent has started.
  const std::string& host_id() const;
  // Whether no task runs or waits to be started.
  bool IsIdle() const;
  // The time of the last answer of any server, be it an error; at first that of
  // the start.
  Instant last_answer() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_AGENT_H_
