// Handles the steps of exec sessions, and sends their results one at a time.

#ifndef JACO_AGENT_EXEC_REQUESTS_H_
#define JACO_AGENT_EXEC_REQUESTS_H_

#include <cstdint>
#include <deque>

#include "absl/status/statusor.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/agent/copies/volume_keeper.h"
#include "jaco/agent/server_selector.h"
#include "jaco/jobs/exec/exec_relay.h"

namespace jaco::agent {

// Steps wait for their commands, so they do not share the queue of other client
// requests. Must be used on the event loop thread.
class ExecRequests {
 public:
  // All arguments must outlive this object.
  ExecRequests(const RunnerContext& context, AllocTable* alloc_table,
               ServerSelector* server_selector)
      : context_(context),
        alloc_table_(*alloc_table),
        server_selector_(*server_selector),
        relay_(context.outside.loop) {}

  // `volumes` may be null.
  void Add(const jobs::AgentRequest& request, const VolumeKeeper* volumes);
  bool has_sessions() const { return !relay_.empty(); }

 private:
  using Result = absl::StatusOr<jobs::AgentRequestResult>;

  Result Open(const jobs::AgentRequest& request);
  Result OpenVolume(const jobs::ExecStep& step, const VolumeKeeper* volumes);
  Result Relay(std::unique_ptr<env::ByteStream> stream);
  void Answer(uint64_t id, Result result);
  void SendNext();

  const RunnerContext& context_;
  AllocTable& alloc_table_;
  ServerSelector& server_selector_;
  jobs::ExecRelay relay_;
  std::deque<jobs::AgentCall> results_;
  bool sending_ = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_EXEC_REQUESTS_H_
