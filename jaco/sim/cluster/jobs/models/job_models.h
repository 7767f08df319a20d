// Runs the reference models of the servers on every committed job command.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_JOB_MODELS_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_JOB_MODELS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/garbage_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/timer_model.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class JobModels {
 public:
  // A committed command of an operator.
  struct Applied {
    jobs::Command command;  // Without the fields that servers fill in.
    absl::Status status;
    jobs::Outcome outcome;
  };

  // `world` and `tables` must outlive this object.
  JobModels(World& world, const jobs::JobTables& tables, bool clocks_are_right);

  // Must be called for every log entry, after it has been applied to the
  // tables. `result` is null if the entry has no readable command.
  void OnEntry(const raft::Entry& entry, const fsm::ApplyResult* result,
               bool changed_rows);
  // Must be called after every event, and after OnEntry. If the leader has just
  // proposed a command of its own, checks it against the state from which it
  // was computed.
  void CheckProposal();

  void OnForcedCollection() { garbage_.AllowForced(); }

  // Counts the restarts and signals that agents have carried out. The requests
  // must have no ID.
  void OnCarriedOut(const jobs::AgentRequest& request) {
    carried_out_.insert(request.SerializeAsString());
  }
  size_t TimesCarriedOut(const jobs::AgentRequest& request) const {
    return carried_out_.count(request.SerializeAsString());
  }

  const jobs::JobTables& tables() const { return tables_; }
  bool clocks_are_right() const { return clocks_are_right_; }
  const std::map<uint64_t, Applied>& applied() const { return applied_; }
  uint64_t last_index() const { return before_.applied().value(); }
  // Returns the index of the last entry that changed the tables.
  uint64_t last_change() const { return last_change_; }

 private:
  void Check(const JobEntry& entry);
  void Report(absl::string_view invariant, const JobEntry& entry,
              const std::string& error);

  World& world_;
  const jobs::JobTables& tables_;
  const bool clocks_are_right_;
  // Lags one entry behind the tables while that entry is checked.
  fsm::ClusterState before_;
  TimerModel timers_;
  GarbageModel garbage_;
  std::map<uint64_t, Applied> applied_;
  std::map<uint64_t, Instant> commit_times_;
  std::multiset<std::string> carried_out_;
  uint64_t last_change_ = 0;
  uint64_t last_leader_command_ = 0;
  // The leader's last entry and applied index after the previous event.
  raft::EntryId leader_last_;
  uint64_t leader_applied_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_JOB_MODELS_H_
