// Implements the `Jobs` service on one server.

#ifndef JACO_JOBS_SERVICE_JOB_SERVICE_H_
#define JACO_JOBS_SERVICE_JOB_SERVICE_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "jaco/jobs/service/agent_endpoint.h"
#include "jaco/jobs/service/ingress_service.h"
#include "jaco/jobs/service/job_leader.h"
#include "jaco/jobs/service/job_waiters.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/service/lookups.h"
#include "jaco/jobs/service/report_queue.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

class JobService final : public Jobs {
 public:
  // Templates read from `keys`. Both pointers must outlive this object.
  JobService(server::NodeHandle* node, server::KvService* keys,
             server::AccessOptions access = {});

  const JobTables& tables() const override;
  IngressService* ingress() override { return &ingress_; }
  void Change(const server::Caller& caller, Command command,
              server::Reply<Outcome> reply) override;
  void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
             server::Reply<uint64_t> reply) override;
  void DryRun(Job job, server::Reply<DryRunResult> reply) override;
  bool DropUnsupported(Job& job) const override;
  absl::Status CheckSupports(Job job) const override;
  absl::Status CheckMaySubmit(const server::Caller& caller,
                              const Job& job) const override;
  bool SupportsRegions() const override {
    return node_->KnownState().Has(fsm::Feature::kRegions);
  }
  int64_t NextLaunch(const Job& job) const override;
  int64_t NowUnixMs() const override;
  void Send(AgentRequest agent_request,
            server::Reply<AgentRequestResult> reply) override;
  std::vector<FullDisk> KnownFullDisks() const override;
  void CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) override;
  void Serve(const server::Caller& caller, AgentCall call,
             server::Reply<Work> reply) override;
  void EndWaits() override;
  void Collect(Metrics* metrics) override;

 private:
  void OnRows(raft::LogIndex index, absl::Span<const fsm::RowChange> changes);
  absl::Status CheckKnows(fsm::Feature feature) const;
  absl::Status CheckZone(const Job& job) const;
  // Sends `call` to the leader and parses the response as an `Answer`.
  template <typename Answer>
  void AskLeader(const LeaderCall& call, server::Reply<Answer> reply);
  // Like AskLeader, but waits a few seconds for a leader to be elected.
  template <typename Answer>
  void AskAnyLeader(LeaderCall call, server::Reply<Answer> reply);
  void Poll(const LeaderCall& call, server::Reply<Work> reply);
  void Report(AgentCall call, server::Reply<Work> reply);

  server::NodeHandle* const node_;
  server::KvService* const keys_;
  const server::AccessOptions access_;
  JobLeader leader_;
  AgentEndpoint agent_endpoint_;
  ReportQueue reports_;
  Lookups lookups_;
  IngressService ingress_;
  server::NoLeaderRetry hold_;
  JobWaiters waiters_;
  // Polls waiting for the leader's response.
  std::map<uint64_t, server::Reply<Work>> polls_;
  uint64_t poll_numbers_ = 0;
  bool ending_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_SERVICE_H_
