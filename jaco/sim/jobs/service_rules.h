// The invariants of checks, services and templates, by the world's own
// knowledge of the processes.

#ifndef JACO_SIM_JOBS_SERVICE_RULES_H_
#define JACO_SIM_JOBS_SERVICE_RULES_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/base/time.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/jobs/process_rules.h"

namespace jaco::sim {

class ServiceRules {
 public:
  // The facts of a process that runs.
  struct Process {
    std::string program;
    Instant since;
    std::optional<env::TaskFile> file;  // of its template
    bool has_read_it = true;            // at its start, or by a signal since
  };

  // All three outlive this.
  ServiceRules(const jobs::JobTables& tables, ProcessRules& processes,
               Findings& findings)
      : tables_(tables), processes_(processes), findings_(findings) {}

  // The row is committed.
  void OnAllocation(const jobs::Allocation& allocation, Instant now);

  void OnStart(const env::ProcessId& id, const env::ProcessSpec& spec,
               Instant now);
  // The result is true when a template is the reason, which is judged here.
  bool OnStop(const env::ProcessId& id, Instant now);
  void OnEnd(const env::ProcessId& id) {
    running_.erase({id.allocation, id.task});
  }
  void OnAnswer(const env::ProcessId& id, bool passed);
  Process& At(const env::ProcessId& id) {
    return running_.at({id.allocation, id.task});
  }

  // Whether a live allocation has a template that reads the key.
  bool NeedsConfig() const;
  // Says which process has not read what its template stands for now; empty
  // when all have. `config` is the key's value.
  std::string Mismatch(const std::string& config) const;

 private:
  void Fail(absl::string_view invariant, const std::string& allocation,
            absl::string_view what);

  const jobs::JobTables& tables_;
  ProcessRules& processes_;
  Findings& findings_;
  std::map<ProcessRules::Task, Process> running_;
  std::set<std::string> has_passed_;          // allocations
  std::map<std::string, Instant> withdrawn_;  // from the catalog, by allocation
  // The texts that tasks were restarted from. The key never has a value twice.
  std::map<ProcessRules::Task, std::string> outdated_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_SERVICE_RULES_H_
