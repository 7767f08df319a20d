// Invariants of task processes, checked against the processes that actually run
// in the simulation.

#ifndef JACO_SIM_CLUSTER_JOBS_PROCESS_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_PROCESS_RULES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "jaco/agent/env/processes.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/agent/allocation_rules.h"
#include "jaco/sim/cluster/jobs/job_rules.h"

namespace jaco::sim {

// The tables reflect all committed entries, so no agent can have newer state.
class ProcessRules {
 public:
  // An allocation ID and a task name.
  using Task = std::pair<std::string, std::string>;

  // All arguments must outlive this object.
  ProcessRules(const jobs::JobTables& tables, const JobRules& rules,
               Findings& findings)
      : tables_(tables),
        rules_(rules),
        findings_(findings),
        allocations_(findings) {}

  void OnStart(const agent::ProcessId& id, const agent::ProcessSpec& spec);
  void OnFiles(const agent::ProcessId& id, const AllocationFiles& files);
  // Checks an allocation whose row has changed.
  void OnAllocation(const jobs::Allocation& allocation) const;
  void OnStop(const agent::ProcessId& id);
  void OnEnd(const agent::ProcessId& id, const agent::ProcessEnd& end);
  // Allows the agent to stop the allocation's processes on its own. Called when
  // an operator requests a restart, or when a task exits or fails to start.
  void AllowStops(const std::string& allocation) {
    excused_.insert(allocation);
  }
  // Returns true if the allocation exists and was not passed to `AllowStops`.
  bool IsStopUnexpected(const agent::ProcessId& id) const;

  // Records that the host's agent got the response to a poll sent at `sent`.
  void OnAnswered(const std::string& host_id, Instant sent, Instant now);
  // Records that the host's agent died. The next agent has only old state until
  // its first poll returns.
  void OnAgentGone(const std::string& host_id) { uninformed_.insert(host_id); }
  // Checks a host that was down and is ready again.
  void OnReady(const jobs::Host& host);
  // Checks that a host marked down has missed heartbeats for at least
  // `timeout`.
  void OnDown(const jobs::Host& host, Instant now, Duration timeout);
  // Records that a host was purged, which puts its disks out of reach.
  void OnPurged(const std::string& host_id) { ever_down_.insert(host_id); }

  // Returns how the running processes differ from the tasks of unfinished
  // allocations, or an empty string if they match.
  std::string Mismatch() const;
  // Returns the IDs of the allocations that have a process.
  std::set<std::string> RunningAllocations() const {
    std::set<std::string> ids;
    for (const auto& [task, process] : running_) ids.insert(task.first);
    return ids;
  }
  uint64_t starts() const { return starts_; }

 private:
  struct Process {
    std::string name;  // Name of the allocation.
    std::string host_id;
    bool leased = false;
    // True if the task must not run again after it exits with code 0.
    bool is_work = false;
  };
  struct Heartbeats {
    Instant last_sent;
    Duration longest_silence;
  };

  // Returns the allocation whose data `allocation` must have, if any.
  std::string PredecessorOf(const jobs::Allocation& allocation) const;
  void Fail(absl::string_view invariant, const agent::ProcessId& id,
            absl::string_view what);

  const jobs::JobTables& tables_;
  const JobRules& rules_;
  Findings& findings_;
  AllocationRules allocations_;
  std::set<std::string> ever_down_;  // Host IDs.
  std::map<Task, Process> running_;
  std::set<Task> done_;
  std::set<std::string> excused_;
  // Hosts whose new agent has not polled yet.
  std::set<std::string> uninformed_;
  std::map<std::string, Heartbeats> heartbeats_;
  uint64_t starts_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_PROCESS_RULES_H_
