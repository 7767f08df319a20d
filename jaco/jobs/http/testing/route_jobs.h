// A fake `Jobs` service for route tests and the fuzzer. Tests fill its tables
// directly, and it records all calls.

#ifndef JACO_JOBS_HTTP_TESTING_ROUTE_JOBS_H_
#define JACO_JOBS_HTTP_TESTING_ROUTE_JOBS_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::jobs::http {

// Initially holds the job "web" with one evaluation and one allocation, which
// runs on the node of the server "n1".
class RouteJobs final : public Jobs {
 public:
  static constexpr char kHost[] = "11111111-1111-4111-8111-111111111111";
  static constexpr char kEvaluation[] = "22222222-2222-4222-8222-222222222222";
  static constexpr char kAllocation[] = "33333333-3333-4333-8333-333333333333";
  static constexpr uint64_t kIndex = 77;

  RouteJobs() {
    Host host;
    host.set_id(kHost);
    host.set_secret_hash("hash of the secret");
    host.set_server_address("10.0.0.1:7000");
    host.mutable_facts()->set_name("n1");
    host.mutable_facts()->set_address("10.0.0.1");
    rows.Put(std::move(host));
    AddJob("web", 10);
    Evaluation evaluation;
    evaluation.set_id(kEvaluation);
    evaluation.set_job_id("web");
    evaluation.set_status(EVALUATION_STATUS_COMPLETE);
    evaluation.set_create_index(10);
    rows.Put(std::move(evaluation));
    AddAllocation(kAllocation);
    outcome.add_evaluation_ids(kEvaluation);
    outcome.set_index(kIndex);
  }

  void AddJob(const std::string& id, uint64_t index) {
    JobVersion version;
    version.set_index(index);
    version.set_job_create_index(index);
    version.mutable_job()->set_id(id);
    Group& group = *version.mutable_job()->add_groups();
    group.set_name("g");
    group.add_tasks()->set_name("t");
    rows.Put(std::move(version));
    JobRecord record;
    record.set_id(id);
    record.add_versions(index);
    record.set_create_index(index);
    rows.Put(std::move(record));
  }

  void AddAllocation(const std::string& id) {
    Allocation allocation;
    allocation.set_id(id);
    allocation.set_serial(rows.allocations().size() + 1);
    allocation.set_evaluation_id(kEvaluation);
    allocation.set_job_id("web");
    allocation.set_version_index(10);
    allocation.set_group("g");
    allocation.set_host_id(kHost);
    allocation.set_status(CLIENT_STATUS_RUNNING);
    rows.Put(std::move(allocation));
  }

  const JobTables& tables() const override { return rows; }
  IngressService* ingress() override { return nullptr; }
  void Change(const server::Caller&, Command command,
              server::Reply<Outcome> reply) override {
    commands.push_back(std::move(command));
    if (!failure.ok()) return reply(failure);
    reply(outcome);
  }
  void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
             server::Reply<uint64_t> reply) override {
    waits.push_back({std::move(topic), after, wait, stale});
    reply(kIndex);
  }
  void DryRun(Job job, server::Reply<DryRunResult> reply) override {
    for (const Group& group : job.groups()) {
      dry_run.groups[group.name()].place = group.count();
    }
    reply(dry_run);
  }
  bool DropUnsupported(Job& /*job*/) const override { return false; }
  absl::Status CheckSupports(Job /*job*/) const override { return failure; }
  int64_t NextLaunch(const Job& /*job*/) const override {
    return next_launch_unix_ms;
  }
  // If `results` is empty, replies with an empty, finished log.
  void Send(AgentRequest agent_request,
            server::Reply<AgentRequestResult> reply) override {
    agent_requests.push_back(std::move(agent_request));
    if (results.empty()) results.emplace_back(Piece(0, "", 0, true));
    auto result = std::move(results.front());
    results.pop_front();
    reply(std::move(result));
  }
  void CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) override {
    done(failure);
  }
  void Serve(const server::Caller&, AgentCall call,
             server::Reply<Work> reply) override {
    Work work;
    work.add_listed()->set_id(call.host_id());
    reply(std::move(work));
  }
  void EndWaits() override {}

  static AgentRequestResult Piece(uint64_t offset, const std::string& data,
                                  uint64_t end, bool finished = false) {
    AgentRequestResult result;
    result.set_offset(offset);
    result.set_data(data);
    result.set_end(end);
    result.set_finished(finished);
    return result;
  }

  struct Wait {
    JobTopic topic;
    uint64_t after;
    Duration wait;
    bool stale;
  };

  fsm::Tables all_tables;
  JobTables rows{&all_tables};
  absl::Status failure;  // If not OK, changes fail with this error.
  Outcome outcome;       // The reply to successful changes.
  // The reply to DryRun(), which first sets each group's `place` to the group's
  // count in the submitted job.
  DryRunResult dry_run;
  int64_t next_launch_unix_ms = 0;
  std::deque<absl::StatusOr<AgentRequestResult>> results;
  std::vector<Command> commands;
  std::vector<Wait> waits;
  std::vector<AgentRequest> agent_requests;
};

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_TESTING_ROUTE_JOBS_H_
