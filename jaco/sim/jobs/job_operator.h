// Operators who run, change and stop jobs, and drain hosts.

#ifndef JACO_SIM_JOBS_JOB_OPERATOR_H_
#define JACO_SIM_JOBS_JOB_OPERATOR_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/sim/jobs/process_rules.h"
#include "jaco/sim/operations.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

// A wish is tried at a few servers, and given up then: the checkers go by what
// the log has, not by what was asked for.
class JobOperator {
 public:
  // All three outlive the operator. `tables` are those of all that is
  // committed.
  JobOperator(World& world, const jobs::JobTables& tables, ProcessRules& rules)
      : world_(world),
        tables_(tables),
        rules_(rules),
        owner_(world.queue().NewOwner()) {}
  ~JobOperator() { world_.queue().CancelAll(owner_); }
  JobOperator(const JobOperator&) = delete;
  JobOperator& operator=(const JobOperator&) = delete;

  void Do(const Operation& operation);

  // These ask the leader, once.
  void StopLaunches();
  // A parent keeps no more children than one host gets through in the time that
  // jobs have to come to rest.
  void StopBacklog();
  void Drain(const std::string& host_id);
  void PurgeJobs();
  void PurgeHosts();
  void Collect();
  // Reads the key of templates into config(), and sets it if it is not there.
  void ReadConfig();
  const std::optional<std::string>& config() const { return config_; }

 private:
  using Call = absl::AnyInvocable<void(server::Jobs&)>;

  std::optional<jobs::Command> CommandFor(const std::string& what, Prng& prng);
  void Change(jobs::Command command, Prng prng, int tries);
  void WriteConfig(NodeNumber server);
  void DisarmAlarms(NodeNumber server);
  // The checkers of the key store know of no other writer.
  bool WithKeys() const { return !world_.options().keys; }
  void Errand(const std::string& what, Prng& prng);
  void Watch(Prng& prng);
  // Runs `call` as an event of the server, if that is up.
  void At(NodeNumber server, Call call);
  NodeNumber DrawServer(Prng& prng) const;

  World& world_;
  const jobs::JobTables& tables_;
  ProcessRules& rules_;
  const EventOwner owner_;
  uint64_t configs_ = 0;  // that were written; no two are the same
  std::optional<std::string> config_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_OPERATOR_H_
