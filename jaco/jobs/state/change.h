// One command at work on the tables. Only the machine's own files include this.

#ifndef JACO_JOBS_STATE_CHANGE_H_
#define JACO_JOBS_STATE_CHANGE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Rows are changed as copies, which Save stamps and puts back.
class Change {
 public:
  // All arguments outlive it.
  Change(const fsm::CommandContext& context, const Command& command,
         JobTables* tables)
      : context_(context), command_(command), tables_(*tables) {}

  absl::Status Run();
  Outcome& outcome() { return outcome_; }

 private:
  uint64_t index() const { return context_.index.value(); }
  int64_t now() const { return context_.time_unix_ms; }

  // change.cc.
  void Save(Allocation allocation);
  void Save(Evaluation evaluation);
  void Save(Host host);
  Evaluation NewEvaluation(const std::string& job_id,
                           absl::string_view trigger);
  // Makes an evaluation that a client waits for.
  void Ask(Evaluation evaluation);
  // Sees to it that the job is looked at after this command, and gives the id
  // of the evaluation; empty when there is nothing to look at.
  std::string Wake(const std::string& job_id, absl::string_view trigger,
                   const std::string& host_id = "");
  void Forget(const Garbage& garbage);

  // change_jobs.cc.
  absl::Status Register(const JobRegister& wish);
  absl::Status StopJob(const JobStop& wish);
  absl::Status Evaluate(const JobEvaluate& wish);
  void AddVersion(JobVersion version);

  // change_allocations.cc.
  absl::Status StopAllocation(const AllocationStop& wish);
  void Take(const Report& report);
  void TakeProgress(const Allocation& allocation, const Report& report);
  void TakeLate(Allocation allocation, const Report& report);
  void Halt(Allocation allocation, StopReason reason);
  void Lose(Allocation allocation);
  void Finish(Allocation allocation, ClientStatus status);
  void Unfence(Allocation allocation);
  void PassNameOn(const Allocation& from);
  bool IsRolling(const std::string& job_id) const;

  // change_hosts.cc.
  absl::Status Register(const HostRegister& wish);
  absl::Status SetDrain(const HostDrain& wish);
  absl::Status SetEligibility(const HostEligibility& wish);
  absl::Status Evaluate(const HostEvaluate& wish);
  absl::Status Purge(const HostPurge& wish);
  void Expire(const Expiries& expiries);
  void LoseAllOf(const std::string& host_id);
  void WakeAllOf(const std::string& host_id, absl::string_view trigger);
  void EndDrainIfEmpty(const std::string& host_id);
  void Note(Host& host, absl::string_view subsystem,
            absl::string_view message) const;

  // change_plans.cc.
  void Carry(const Plan& plan);
  bool Update(const std::string& id, const JobVersion& version);
  bool Place(const Placement& placement, const Plan& plan,
             const JobVersion& version);
  void Close(const Plan& plan);
  std::string KeepBlocked(const Plan& plan);
  void KeepDelayed(const Plan& plan);

  const fsm::CommandContext& context_;
  const Command& command_;
  JobTables& tables_;
  Outcome outcome_;
  uint64_t made_ = 0;  // evaluations and allocations
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_CHANGE_H_
