// The leader's side of the talk with agents: their polls wait here, and so do
// the errands that clients have for them.

#ifndef JACO_SERVER_JOBS_AGENT_DESK_H_
#define JACO_SERVER_JOBS_AGENT_DESK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "jaco/jobs/agent.pb.h"
#include "jaco/server/jobs/job_leader.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// Loop thread.
class AgentDesk {
 public:
  static constexpr size_t kErrandsMax = 1'024;

  // Both outlive the desk.
  AgentDesk(Node* node, JobLeader* leader) : node_(node), leader_(leader) {}
  ~AgentDesk();
  AgentDesk(const AgentDesk&) = delete;
  AgentDesk& operator=(const AgentDesk&) = delete;

  // Answers a jobs::LeaderCall.
  void Serve(const std::string& bytes, ProposeDone done);

  bool has_polls() const { return !polls_.empty(); }
  // The host's row, or one of its allocations, has changed. Neither this nor
  // the next calls back.
  void OnHostChanged(const std::string& host_id);
  void OnStateMoved();

 private:
  struct ConfirmedCall {
    jobs::LeaderCall call;
    ProposeDone done;
  };
  struct WaitingPoll {
    jobs::Poll poll;
    ProposeDone done;
    env::TimerId timer = 0;
  };
  struct OpenErrand {
    std::string host_id;
    ProposeDone done;
    env::TimerId timer = 0;
  };

  void LookSoon();
  void Look();
  size_t EffortFor(const std::string& host_id) const;
  // Serves a call with a state that has all from before it came.
  void ServeNow(jobs::LeaderCall call, ProposeDone done);
  void TakePoll(jobs::LeaderCall call, ProposeDone done);
  void Hold(const std::string& host_id, jobs::Poll poll, ProposeDone done);
  bool HasNews(const std::string& host_id, const jobs::Poll& poll) const;
  void AnswerPoll(const std::string& host_id);
  void TellServers(jobs::Work* work) const;
  void TakeErrand(jobs::Errand errand, ProposeDone done);
  void TakeResult(const jobs::AgentCall& call, ProposeDone done);
  void EndErrand(uint64_t id, absl::StatusOr<Applied> result);
  Duration LongestWait() const;

  Node* const node_;
  JobLeader* const leader_;
  std::map<std::string, WaitingPoll> polls_;  // by host
  std::set<std::string> changed_;             // hosts with a poll
  std::deque<ConfirmedCall> calls_;           // whose read is over
  env::TimerId look_ = 0;
  std::map<uint64_t, OpenErrand> errands_;
  // The errands that no answer has carried yet, by host and id.
  std::map<std::string, std::map<uint64_t, jobs::Errand>> unsent_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_AGENT_DESK_H_
