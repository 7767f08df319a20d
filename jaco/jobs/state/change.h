// Applies one command to the job tables. Only the state machine includes this
// header.

#ifndef JACO_JOBS_STATE_CHANGE_H_
#define JACO_JOBS_STATE_CHANGE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

template <typename... Words>
absl::Status Refused(const Words&... words) {
  return MakeError(ErrorCode::kValidationFailed, absl::StrCat(words...));
}

inline constexpr auto kContainersLevel =
    static_cast<uint32_t>(fsm::Feature::kContainers);

// To change a row, modify a copy and pass it to `Save`, which sets the modify
// index and time and stores the row. `AllocationEdit` and `Amend` avoid the
// copy for the most frequent changes.
class Change {
 public:
  // All arguments must outlive the object.
  Change(const fsm::CommandContext& context, const Command& command,
         JobTables* tables)
      : context_(context), command_(command), tables_(*tables) {}

  absl::Status Run();
  Outcome& outcome() { return outcome_; }

 private:
  friend class CopyChange;

  uint64_t index() const { return context_.index.value(); }
  int64_t now() const { return context_.time_unix_ms; }
  bool has_containers() const {
    return context_.feature_level >= kContainersLevel;
  }

  // Defined in change.cc.
  absl::Status RunCommand();
  void Save(Allocation allocation);
  void Save(AllocationEdit allocation);
  void Save(Evaluation evaluation);
  void Amend(const Evaluation& known,
             absl::FunctionRef<void(Evaluation&)> edit);
  void Save(Host host);
  void Save(Deployment deployment);
  std::string NewId();
  Evaluation NewEvaluation(const std::string& job_id,
                           absl::string_view trigger);
  // Saves an evaluation that a client will wait for.
  void Ask(Evaluation evaluation);
  // Ensures that the job is evaluated after this command. Returns the ID of the
  // evaluation, or an empty string if there is nothing to evaluate.
  std::string Wake(const std::string& job_id, absl::string_view trigger,
                   const std::string& host_id = "");
  void Forget(const Garbage& garbage);
  absl::Status Configure(const SchedulerChange& request);

  // Defined in change_jobs.cc.
  absl::Status Register(const JobRegister& request);
  absl::Status CheckRequest(const JobRegister& request) const;
  absl::Status StopJob(const JobStop& request);
  absl::Status Evaluate(const JobEvaluate& request);
  absl::Status Revert(const JobRevert& request);
  absl::Status SetStable(const JobStable& request);
  absl::Status Scale(const JobScale& request);
  // Adds a job version. A `proven` version is deployed without canaries.
  void AddVersion(JobVersion version, bool proven = false);
  // Creates an evaluation for the client, unless the job is a parent.
  void AskAbout(const std::string& job_id, absl::string_view trigger);

  // Defined in change_tags.cc.
  absl::Status SetTag(const JobTag& request);

  // Defined in change_children.cc.
  absl::Status Dispatch(const JobDispatch& request);
  absl::Status Force(const JobForce& request);
  void Start(const Launch& launch);
  absl::Status AddChild(Job child, const std::string& id,
                        absl::string_view trigger);

  // Defined in change_reverts.cc.
  void MarkStable(const Deployment& deployment);
  absl::StatusOr<JobVersion> PrepareRevert(JobVersion stable) const;

  // Defined in change_deployments.cc.
  void BeginDeployment(const JobVersion& version, bool proven);
  void CancelDeployment(const std::string& job_id, absl::string_view why);
  absl::Status Steer(const DeploymentChange& request);
  absl::Status Promote(const DeploymentChange::Promotion& request,
                       Deployment& deployment);
  absl::Status SetHealth(const DeploymentChange::Verdicts& request,
                         const Deployment& deployment);
  void SetHealth(Allocation& allocation, Verdict verdict);
  void JoinDeployment(Allocation& allocation, const Deployment* deployment);
  void SetTotal(const JobVersion& version, const DesiredTotal& total);
  void FailIfStalled(const Stall& stall);
  void FailDeployment(Deployment& deployment, absl::string_view why);
  void NoteProgress(GroupDeployment& stage) const;
  // Returns this command's working copy of a deployment, or null if the
  // deployment is not active.
  Deployment* MutableDeployment(const std::string& id);
  // Like MutableDeployment, for the deployment of the job's current version.
  Deployment* MutableDeploymentOf(const std::string& job_id);
  void StartProgressDeadline(const std::string& job_id,
                             const std::string& group);
  void PromoteAwaitedGroups(Deployment& deployment);
  void Advance(Deployment& deployment);
  void CompleteDeployment(Deployment& deployment);
  void SaveDeployments();

  // Defined in change_regions.cc.
  // Records in `job` whether a registration belongs to a multiregion rollout.
  void NoteRollout(JobVersion& version, JobRecord& job) const;
  void MakePending(const JobVersion& version, Deployment& deployment) const;
  void TakeStep(const RegionStep& step);
  absl::Status SteerWaiting(const DeploymentChange& request,
                            Deployment& deployment);
  static std::string RegionalDescription(const Deployment& active,
                                         absl::string_view usual);

  // Defined in change_dependencies.cc.
  void BeginWaits(const JobVersion& version, JobRecord& job) const;
  // Has ReviewWaits run at the end of the command, if a group of the job waits.
  void ReviewWaitsLater(const std::string& job_id);
  void ReviewWaits(const std::string& job_id);
  bool AreDependenciesMet(const JobVersion& version, const Group& group) const;

  // Defined in mesh/change_mesh.cc.
  void JoinMesh(Host& host) const;
  void TurnOnNewSwitches();
  // Takes back all subnets, if the pool may change to `next`.
  absl::Status LeaveMeshPool(const std::string& next);

  // Defined in change_allocations.cc.
  absl::Status StopAllocation(const AllocationStop& request);
  void Take(const Report& report);
  void TakeProgress(const Allocation& allocation, const Report& report);
  void UndoRebalanceMove(AllocationEdit allocation);
  void TakeLate(AllocationEdit allocation, const Report& report);
  Verdict VerdictBy(const Report& report, const Allocation& allocation) const;
  void Halt(AllocationEdit allocation, StopReason reason);
  void Lose(AllocationEdit allocation);
  void Finish(AllocationEdit allocation, ClientStatus status);
  void Unfence(AllocationEdit allocation);
  void ReleaseSuccessor(const Allocation& from);
  bool MustWait(const Allocation& allocation) const;
  void ReleaseIfFree(const Allocation& allocation);
  bool IsRolling(const std::string& job_id) const;

  // Defined in change_hosts.cc.
  absl::Status Register(const HostRegister& request);
  absl::Status SetDrain(const HostDrain& request);
  absl::Status SetEligibility(const HostEligibility& request);
  absl::Status Evaluate(const HostEvaluate& request);
  absl::Status SetMeta(const HostMeta& request);
  absl::Status Purge(const HostPurge& request);
  void Expire(const Expiries& expiries);
  void TouchServicesOn(const std::string& host_id);
  // If the node may return, its durable replicas wait instead.
  void LoseAllOf(const std::string& host_id, bool may_return);
  void ResumeAllOf(const std::string& host_id);
  void WakeAllOf(const std::string& host_id, absl::string_view trigger);
  void WakeSystemJobs(const std::string& host_id);
  void EndDrainIfEmpty(const std::string& host_id);
  void Note(Host& host, absl::string_view subsystem,
            absl::string_view message) const;

  // Defined in change_volumes.cc. `Save` returns the ID, which it generates for
  // a new volume.
  std::string Save(Volume volume);
  absl::Status PutVolume(Volume volume);
  absl::Status DeleteVolume(const VolumeDelete& request);
  absl::Status DeleteClaim(const std::string& id);
  // Removes the claims whose `field` has this value.
  void RemoveClaims(const std::string& (VolumeClaim::*field)() const,
                    const std::string& value);
  void CreateNamedVolumes(Allocation& allocation);
  void ClaimStickyVolumes(const Job& job, const Group& group,
                          const Allocation& allocation);

  // Defined in change_namespaces.cc.
  absl::Status PutNamespace(const Namespace& row);
  absl::Status DeleteNamespace(const std::string& name);
  absl::Status PutPool(const NodePool& row);
  absl::Status DeletePool(const std::string& name);

  // Defined in change_plans.cc.
  void Carry(const Plan& plan);
  void Close(const Plan& plan);
  std::string KeepBlocked(const Plan& plan);
  void KeepDelayed(const Plan& plan);

  // Defined in change_placements.cc. These return false if their part of the
  // plan is no longer valid for the current state.
  bool Update(const std::string& id, const JobVersion& version);
  bool Adopt(const std::string& id, const JobVersion& version);
  bool Place(const Placement& placement, const Plan& plan,
             const JobVersion& current);
  void Succeed(const Allocation& previous, const Placement& placement,
               Allocation& next);
  void Preempt(const Placement& placement, Allocation& next);
  uint64_t NewSerial();

  const fsm::CommandContext& context_;
  const Command& command_;
  JobTables& tables_;
  Outcome outcome_;
  uint64_t made_ = 0;  // Counts the IDs and serial numbers generated.
  std::map<std::string, Deployment> drafts_;  // Keyed by deployment ID.
  std::set<std::string> waits_to_review_;     // Job IDs.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_CHANGE_H_
