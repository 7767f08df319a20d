// The invariants of tasks' processes, by the world's own knowledge of them.

#ifndef JACO_SIM_JOBS_PROCESS_RULES_H_
#define JACO_SIM_JOBS_PROCESS_RULES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "jaco/env/processes.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/jobs/job_rules.h"

namespace jaco::sim {

// The tables are those of all that is committed, so no agent knows more.
class ProcessRules {
 public:
  // A task of an allocation.
  using Task = std::pair<std::string, std::string>;

  // All three outlive this.
  ProcessRules(const jobs::JobTables& tables, const JobRules& rules,
               Findings& findings)
      : tables_(tables), rules_(rules), findings_(findings) {}

  void OnStart(const env::ProcessId& id, const env::ProcessSpec& spec);
  void OnStop(const env::ProcessId& id);
  void OnEnd(const env::ProcessId& id, const env::ProcessEnd& end);
  // An operator has asked for a restart, or a task has ended or not started:
  // the agent may stop processes of the allocation by itself.
  void Excuse(const std::string& allocation) { excused_.insert(allocation); }
  // Whether the allocation is known, and not excused.
  bool IsUnprovoked(const env::ProcessId& id) const;

  // The agent of this host has had the answer to a poll, sent at `sent`.
  void OnAnswered(const std::string& host_id, Instant sent, Instant now);
  // The agent of this host has died, and the next one knows nothing new yet.
  void OnAgentGone(const std::string& host_id) { uninformed_.insert(host_id); }
  // A host that was down is ready again.
  void OnReady(const jobs::Host& host);
  // The host is found down. That needs a silence of `timeout`.
  void OnDown(const jobs::Host& host, Instant now, Duration timeout);

  // Says how the processes differ from the tasks of the allocations that have
  // not finished; empty when they do not.
  std::string Mismatch() const;
  uint64_t starts() const { return starts_; }

 private:
  struct Process {
    std::string name;  // of its allocation
    std::string host_id;
    bool leased = false;
    bool is_work = false;  // its end with 0 is final
  };
  struct Heartbeats {
    Instant last_sent;
    Duration longest_silence;
  };

  void Fail(absl::string_view invariant, const env::ProcessId& id,
            absl::string_view what);

  const jobs::JobTables& tables_;
  const JobRules& rules_;
  Findings& findings_;
  std::map<Task, Process> running_;
  std::set<Task> done_;
  std::set<std::string> excused_;
  std::set<std::string> uninformed_;  // hosts
  std::map<std::string, Heartbeats> heartbeats_;
  uint64_t starts_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_PROCESS_RULES_H_
