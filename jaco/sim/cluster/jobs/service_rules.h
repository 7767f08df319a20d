// Checks the invariants of health checks, services and templates against the
// processes that actually run in the simulation.

#ifndef JACO_SIM_CLUSTER_JOBS_SERVICE_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_SERVICE_RULES_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/agent/env/processes.h"
#include "jaco/base/time.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/process_rules.h"

namespace jaco::sim {

class ServiceRules {
 public:
  // The state of a running process.
  struct Process {
    std::string program;
    Instant since;
    std::optional<agent::TaskFile> file;  // The rendered template.
    // True if the process was started or signaled since the file was written.
    bool has_read_it = true;
  };

  // All arguments must outlive this object.
  ServiceRules(const jobs::JobTables& tables, ProcessRules& processes,
               Findings& findings)
      : tables_(tables), processes_(processes), findings_(findings) {}

  // Checks a committed allocation row.
  void OnAllocation(const jobs::Allocation& allocation, Instant now);

  void OnStart(const agent::ProcessId& id, const agent::ProcessSpec& spec,
               Instant now);
  // Returns true if a template caused the stop. This class then checks the
  // stop, and the caller need not.
  bool OnStop(const agent::ProcessId& id, Instant now);
  void OnEnd(const agent::ProcessId& id) {
    running_.erase({id.allocation, id.task});
  }
  void OnWrite(const agent::ProcessId& id, const agent::TaskFile& file);
  void OnAnswer(const agent::ProcessId& id, bool passed);
  Process& At(const agent::ProcessId& id) {
    return running_.at({id.allocation, id.task});
  }

  // Returns true if a live allocation has a template that reads kConfigKey.
  bool NeedsConfig() const;
  // Describes a process that has not read the current output of its template,
  // or returns an empty string if all have. `config` is the value of
  // kConfigKey.
  std::string Mismatch(const std::string& config) const;

 private:
  void Fail(absl::string_view invariant, const std::string& allocation,
            absl::string_view what);

  const jobs::JobTables& tables_;
  ProcessRules& processes_;
  Findings& findings_;
  std::map<ProcessRules::Task, Process> running_;
  std::set<std::string> has_passed_;  // Allocations with a passed check.
  // Allocations whose health has not always depended on their checks.
  std::set<std::string> ignored_checks_;
  // When each allocation left the service catalog.
  std::map<std::string, Instant> withdrawn_;
  // The template output that each task had before its restart. The key never
  // has the same value twice.
  std::map<ProcessRules::Task, std::string> outdated_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_SERVICE_RULES_H_
