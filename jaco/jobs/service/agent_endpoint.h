// The leader's endpoint for agents. It holds their long polls, and the client
// requests that are waiting to be delivered to them.

#ifndef JACO_JOBS_SERVICE_AGENT_ENDPOINT_H_
#define JACO_JOBS_SERVICE_AGENT_ENDPOINT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/service/copies/volume_orders.h"
#include "jaco/jobs/service/images/image_relay.h"
#include "jaco/jobs/service/job_leader.h"
#include "jaco/jobs/service/usage_table.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Must be used on the event loop thread.
class AgentEndpoint {
 public:
  static constexpr size_t kAgentRequestsMax = 1'024;

  // Both arguments must outlive this object.
  AgentEndpoint(server::NodeHandle* node, JobLeader* leader)
      : node_(node), leader_(leader) {}
  ~AgentEndpoint();
  AgentEndpoint(const AgentEndpoint&) = delete;
  AgentEndpoint& operator=(const AgentEndpoint&) = delete;

  // Handles a serialized jobs::LeaderCall.
  void Serve(const std::string& bytes, server::ProposeDone done);

  const UsageTable& usage() const { return usage_; }
  bool has_polls() const { return !polls_.empty(); }
  // Call this when a node's row or one of its allocations has changed. Neither
  // this method nor OnStateMoved runs callbacks synchronously.
  void OnHostChanged(const std::string& host_id);
  void OnStateMoved();

 private:
  struct ConfirmedCall {
    LeaderCall call;
    server::ProposeDone done;
  };
  struct WaitingPoll {
    Poll poll;
    server::ProposeDone done;
    env::TimerId timer = 0;
  };
  struct PendingAgentRequest {
    std::string host_id;
    server::ProposeDone done;
    env::TimerId timer = 0;
  };

  void LookSoon();
  void Look();
  void OnViewsChanged();
  size_t EffortFor(const std::string& host_id) const;
  // Handles a call. The state must include everything committed before the call
  // arrived.
  void ServeNow(LeaderCall call, server::ProposeDone done);
  void TakePoll(LeaderCall call, server::ProposeDone done);
  void Hold(const std::string& host_id, Poll poll, server::ProposeDone done);
  bool HasUpdates(const std::string& host_id, const Poll& poll) const;
  bool HasNewView(const std::string& host_id, const Poll& poll) const;
  bool AwaitsViewRound(const std::string& host_id) const;
  void AnswerPoll(const std::string& host_id);
  void TellServers(Work* work) const;
  void AcceptAgentRequest(AgentRequest agent_request, server::ProposeDone done);
  void RelayDiskRequest(const AgentCall& call, server::ProposeDone done);
  void ServeImageCall(const AgentCall& call, server::ProposeDone done);
  void TakeResult(const AgentCall& call, server::ProposeDone done);
  void FinishAgentRequest(uint64_t id, absl::StatusOr<server::Applied> result);
  Duration LongestWait() const;

  server::NodeHandle* const node_;
  JobLeader* const leader_;
  UsageTable usage_;
  ImageRelay images_;
  VolumeOrderSource volumes_{node_};
  std::map<std::string, WaitingPoll> polls_;  // Keyed by node ID.
  std::set<std::string> changed_;  // Changed nodes that have a waiting poll.
  // Calls whose linearizable read has completed.
  std::deque<ConfirmedCall> calls_;
  env::TimerId look_ = 0;
  size_t effort_ = 0;  // Spent since the last `Look` began.
  env::TimerId view_timer_ = 0;
  Instant next_view_round_;
  uint64_t mesh_mark_ = 0;  // The last MeshIndex::mark that was seen.
  std::map<uint64_t, PendingAgentRequest> agent_requests_;
  // The requests not yet delivered to an agent, keyed by node ID and request
  // ID.
  std::map<std::string, std::map<uint64_t, AgentRequest>> unsent_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_AGENT_ENDPOINT_H_
