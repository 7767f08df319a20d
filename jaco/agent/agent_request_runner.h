// Handles client requests that are forwarded to the agent: log reads, restarts,
// signals, disk reads, and the creation and deletion of volumes.

#ifndef JACO_AGENT_AGENT_REQUEST_RUNNER_H_
#define JACO_AGENT_AGENT_REQUEST_RUNNER_H_

#include <deque>

#include "absl/status/status.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/agent/server_selector.h"

namespace jaco::agent {

// Each request is tried only once, because its client times out after a few
// seconds. Must be used on the event loop thread.
class AgentRequestRunner {
 public:
  // All arguments must outlive this object.
  AgentRequestRunner(const RunnerContext& context, AllocTable* alloc_table,
                     ServerSelector* uplink)
      : context_(context),
        alloc_table_(*alloc_table),
        server_selector_(*uplink) {}

  void Add(jobs::AgentRequest agent_request);

 private:
  void RunNext();
  void Run(const jobs::AgentRequest& agent_request);
  void ReadLog(const jobs::AgentRequest& agent_request,
               const AllocRunner& runner);
  void ReadDisk(const jobs::AgentRequest& agent_request);
  void Inspect(const jobs::AgentRequest& agent_request);
  void ChangeVolume(const jobs::AgentRequest& agent_request);
  void Answer(jobs::AgentRequestResult result, const absl::Status& status);

  const RunnerContext& context_;
  AllocTable& alloc_table_;
  ServerSelector& server_selector_;
  std::deque<jobs::AgentRequest> waiting_;
  int under_way_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_AGENT_REQUEST_RUNNER_H_
