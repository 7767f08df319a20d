// Sits between an agent and its servers, processes and disk, and passes
// everything that it sees to the models of the agent's allocations.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_AGENT_MONITOR_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_AGENT_MONITOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/agent.h"
#include "jaco/agent/env/processes.h"
#include "jaco/agent/runner/servers.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/disk.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/agent/runner_model.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"

namespace jaco::sim {

// One monitor serves all runs of the agent of a node.
class AgentMonitor final : public agent::Processes,
                           public agent::Servers,
                           public env::Disk {
 public:
  // `findings` and `models` must outlive the monitor.
  AgentMonitor(Findings& findings, JobModels& models, jobs::HostFacts node)
      : models_(models), view_{findings} {
    *view_.node.mutable_facts() = std::move(node);
  }

  // The arguments must be valid until OnAgentExit.
  void OnAgentStart(const agent::Agent& agent, const env::Clock& clock,
                    agent::Processes& processes, agent::Servers& servers,
                    env::Disk& disk);
  void OnAgentExit();
  void OnDiskLost() { runners_.clear(); }
  // Called when a write of the current or the next run of the agent may fail.
  void OnDiskFault();
  // Tells the models which template restarts the agent has begun or canceled,
  // which no call shows at that instant. Must be called after each event.
  void ReadTemplateRestarts();

  // Describes a template input that differs from `keys` or the tables, or
  // returns an empty string.
  std::string StaleInput(const std::map<std::string, std::string>& keys) const;

  void Call(const agent::Destination& to, const jobs::AgentCall& call,
            Duration timeout, Servers::Done done) override;
  void Submit(env::Lane lane, Job job, Disk::Done done) override;

  std::string DirectoryOf(absl::string_view allocation) const override {
    return processes_->DirectoryOf(allocation);
  }
  void Start(const agent::ProcessId& id, agent::ProcessSpec spec,
             Observer observer) override;
  void Attach(const agent::ProcessId& id, Observer observer) override;
  void Stop(const agent::ProcessId& id,
            const agent::StopPolicy& policy) override;
  void Signal(const agent::ProcessId& id, absl::string_view signal) override;
  void Renew(const agent::ProcessId& id, Instant lease) override;
  void Write(const agent::ProcessId& id, std::vector<agent::TaskFile> files,
             absl::AnyInvocable<void(absl::Status)> done) override;
  void Ask(const agent::ProcessId& id, agent::Probe probe,
           absl::AnyInvocable<void(agent::ProbeResult)> done) override;
  void ReadLog(
      absl::string_view allocation, absl::string_view task,
      agent::LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<agent::LogPiece>)> done) override {
    processes_->ReadLog(allocation, task, range, std::move(done));
  }
  void Remove(absl::string_view allocation,
              absl::AnyInvocable<void()> done) override;

 private:
  // The state that ends with a run of the agent.
  struct Session {
    bool restored = false;
    bool disk_may_fail = false;
    bool registered = false;
    // False only if no template calls for a restart.
    bool may_restart = false;
    std::set<agent::ProcessId> processes;
    std::set<std::string> confirmed;
    std::map<uint64_t, std::string> expected_errors;  // By request.
    std::map<uint64_t, jobs::AgentRequest> requests;
    size_t open_requests = 0;
    int disk_jobs = 0;
    // The change of the tables at which the instances were last compared.
    uint64_t instances_checked_at = 0;
    std::optional<Instant> free_to_report_since;
    Instant last_lookup;
  };

  void ReadClock();
  void BeforeInput();
  // These return the allocation's model, or null if there is none.
  RunnerModel* ForOutput(const std::string& allocation);
  RunnerModel* ForInput(const std::string& allocation);
  Observer Follow(const agent::ProcessId& id, Observer observer);
  void OnCall(const jobs::AgentCall& call);
  void OnWork(const jobs::Work& work, const std::vector<uint64_t>& marks,
              Instant asked);
  void OnPollError(const absl::Status& error, const std::string& host_id,
                   bool used_secret);
  void OnRequest(const jobs::AgentRequest& request);
  void OnInputs(const jobs::Work& work, bool tables_unchanged);
  void CheckInstances();

  JobModels& models_;
  AgentView view_;
  const agent::Agent* agent_ = nullptr;
  const env::Clock* clock_ = nullptr;
  agent::Processes* processes_ = nullptr;
  agent::Servers* servers_ = nullptr;
  env::Disk* disk_ = nullptr;
  Session session_;
  std::map<std::string, RunnerModel> runners_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_AGENT_MONITOR_H_
