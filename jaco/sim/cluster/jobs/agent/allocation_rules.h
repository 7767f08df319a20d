// Invariants of the order of an allocation's tasks, and of their networks and
// data. They are checked against the processes that run in the simulation.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_ALLOCATION_RULES_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_ALLOCATION_RULES_H_

#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"

namespace jaco::sim {

// Returns true for a hook task that is done once it exits with code 0.
bool RunsToCompletion(const jobs::Task& task);

class AllocationRules {
 public:
  // `findings` must outlive this object.
  explicit AllocationRules(Findings& findings) : findings_(findings) {}

  void OnStart(const jobs::Allocation& allocation, const jobs::Group& group,
               const agent::ProcessId& id, const agent::ProcessSpec& spec);
  // Checks what a new process finds. `predecessor` is the allocation whose data
  // must be there, or empty.
  void OnFiles(const jobs::Group& group, const agent::ProcessId& id,
               const AllocationFiles& files, const std::string& predecessor);
  // Checks a task that is stopped because its allocation stops.
  void OnStop(const jobs::Group& group, const agent::ProcessId& id);
  void OnEnd(const agent::ProcessId& id, const agent::ProcessEnd& end);
  // Checks an allocation that has finished without a failure.
  void OnComplete(const jobs::Group& group,
                  const std::string& allocation) const;

  bool HasRun(const std::string& allocation) const {
    return histories_.contains(allocation);
  }

 private:
  // The names of an allocation's tasks in each state.
  struct History {
    std::set<std::string> started, running, succeeded;
  };
  struct Writer {
    std::string host_id;
    std::string path;
    bool exclusive = false;
  };

  void CheckOrder(const jobs::Group& group, const agent::ProcessId& id);
  void CheckVolumes(const jobs::Allocation& allocation,
                    const jobs::Group& group, const agent::ProcessId& id,
                    const agent::Isolation& sandbox);
  void Fail(absl::string_view invariant, const agent::ProcessId& id,
            absl::string_view what) const;

  Findings& findings_;
  std::map<std::string, History> histories_;
  std::multimap<agent::ProcessId, Writer> writers_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_ALLOCATION_RULES_H_
