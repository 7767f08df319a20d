// Simulated operators who run, update and stop jobs, and drain hosts.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_OPERATOR_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_OPERATOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/any_invocable.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/process_rules.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// Each request is tried on a few servers and then abandoned. This is safe
// because the checkers rely on the log, not on what was requested.
class JobOperator {
 public:
  // All arguments must outlive the operator. `tables` reflect all committed
  // entries.
  JobOperator(World& world, const jobs::JobTables& tables, ProcessRules& rules,
              JobTracks& tracks)
      : world_(world),
        tables_(tables),
        rules_(rules),
        tracks_(tracks),
        owner_(world.queue().NewOwner()) {}
  ~JobOperator() { world_.queue().CancelAll(owner_); }
  JobOperator(const JobOperator&) = delete;
  JobOperator& operator=(const JobOperator&) = delete;

  void Do(const Operation& operation);
  // Returns a random command for an operation, or nullopt if the operation has
  // no target. A command about a job is about the job `id`.
  std::optional<jobs::Command> CommandFor(const std::string& what,
                                          const std::string& id, Prng& prng);
  // Returns true if the operator may write keys. The key-value checkers assume
  // that their own clients are the only writers.
  bool WithKeys() const { return !world_.options().keys; }

  // StopLaunches and the five functions after it send their requests to the
  // leader once, without retries.
  void StopLaunches();
  // Limits the children of each parent job to what one host can finish within
  // the time that jobs have to settle.
  void StopBacklog();
  void Drain(const std::string& host_id);
  void PurgeJobs();
  void PurgeHosts();
  void Collect();
  // Reads the key that templates use into config(). Writes the key if it is
  // missing.
  void ReadConfig();
  const std::optional<std::string>& config() const { return config_; }
  // Reads all keys that the templates of job files use into keys(), and
  // rewrites those that keep tasks from starting.
  void RepairKeys();
  const std::map<std::string, std::string>& keys() const { return keys_; }
  // Skips the reschedule delays of system jobs, which a job file cannot
  // shorten.
  void RescheduleSystemJobs();
  // Stops the allocations that these nodes no longer suit. The scheduler leaves
  // them where they are.
  void StopMisplaced(const std::set<std::string>& host_ids);
  // Returns the IDs of the rows that operators have asked to remove.
  const std::set<std::string>& deletions() const { return deletions_; }

 private:
  using Call = absl::AnyInvocable<void(jobs::Jobs&)>;

  jobs::Command RunCommandFor(const std::string& id, Prng& prng);
  jobs::Command ComposeCommand(Prng& prng);
  void Change(jobs::Command command, Prng prng, int tries);
  void WriteConfig(NodeNumber server);
  void DisarmAlarms(NodeNumber server);
  // Deletes the key if there is no value.
  void WriteKey(NodeNumber server, std::string key,
                std::optional<std::string> value);
  void ChangeAppKey(Prng& prng);
  void AgentRequest(const std::string& what, Prng& prng);
  void Watch(Prng& prng);
  // Runs `call` in an event of `server`, if that server is up.
  void At(NodeNumber server, Call call);
  NodeNumber DrawServer(Prng& prng) const;

  World& world_;
  const jobs::JobTables& tables_;
  ProcessRules& rules_;
  JobTracks& tracks_;
  const EventOwner owner_;
  uint64_t configs_ = 0;  // Count of values written, which makes each unique.
  std::optional<uint64_t> stack_shape_;
  std::optional<std::string> config_;
  std::map<std::string, std::string> keys_;
  std::set<std::string> deletions_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_OPERATOR_H_
