// The calls about jobs and hosts that one server answers.

#ifndef JACO_RESOURCES_JOB_JOB_SERVICE_H_
#define JACO_RESOURCES_JOB_JOB_SERVICE_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/server/election_hold.h"
#include "jaco/server/jobs/agent_desk.h"
#include "jaco/server/jobs/job_leader.h"
#include "jaco/server/jobs/job_waiters.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/jobs/lookups.h"
#include "jaco/server/jobs/report_queue.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

class JobService final : public Jobs {
 public:
  explicit JobService(Node* node);

  void UseKeys(Keys* keys) override { lookups_.UseKeys(keys); }
  const jobs::JobTables& tables() const override;
  void Change(const Caller& caller, jobs::Command command,
              Reply<jobs::Outcome> reply) override;
  void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
             Reply<uint64_t> reply) override;
  void DryRun(jobs::Job job, Reply<jobs::Forecast> reply) override;
  int64_t NextLaunch(const jobs::Job& job) const override;
  void Send(jobs::Errand errand, Reply<jobs::ErrandResult> reply) override;
  void CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) override;
  void Serve(const Caller& caller, jobs::AgentCall call,
             Reply<jobs::Work> reply) override;
  void EndWaits() override;
  void Collect(Metrics* metrics) override;

 private:
  void OnRows(raft::LogIndex index, absl::Span<const fsm::RowChange> changes);
  absl::Status CheckKnows(fsm::Feature feature) const;
  absl::Status CheckZone(const jobs::Job& job) const;
  // The answer is the leader's, as a message of this type.
  template <typename Answer>
  void AskLeader(const jobs::LeaderCall& call, Reply<Answer> reply);
  // This waits for a leader, for a few seconds.
  template <typename Answer>
  void AskAnyLeader(jobs::LeaderCall call, Reply<Answer> reply);
  void Poll(const jobs::LeaderCall& call, Reply<jobs::Work> reply);
  void Report(jobs::AgentCall call, Reply<jobs::Work> reply);

  Node* const node_;
  JobLeader leader_;
  AgentDesk desk_;
  ReportQueue reports_;
  Lookups lookups_;
  ElectionHold hold_;
  JobWaiters waiters_;
  std::map<uint64_t, Reply<jobs::Work>> polls_;  // that wait for the leader
  uint64_t poll_numbers_ = 0;
  bool ending_ = false;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_JOB_JOB_SERVICE_H_
