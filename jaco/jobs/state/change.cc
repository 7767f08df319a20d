#include "jaco/jobs/state/change.h"

#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/state/machine.h"

namespace jaco::jobs {
namespace {

// The priority of evaluations whose job no longer exists.
constexpr uint32_t kUsualPriority = 50;

template <typename Row>
void RemoveIfGarbage(JobTables& tables, const Row* row) {
  if (row != nullptr && IsGarbage(tables, *row)) tables.Remove(*row);
}

}  // namespace

absl::StatusOr<Outcome> Apply(const fsm::CommandContext& context,
                              const Command& command, JobTables* tables) {
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot run jobs: the cluster is not initialized");
  }
  Change change(context, command, tables);
  if (absl::Status status = change.Run(); !status.ok()) return status;
  change.outcome().set_index(context.index.value());
  return std::move(change.outcome());
}

absl::Status Change::Run() {
  absl::Status status = CheckOverwrite(tables_, command_);
  if (status.ok()) status = RunCommand();
  if (!status.ok()) return status;
  CopyChange(*this).AdvanceAll();
  // A wait for a group on every node also depends on nodes and their volumes.
  if (!command_.has_reports()) {
    for (const std::string& job_id : tables_.index().waiting) {
      if (tables_.index().on_every_host.contains(job_id))
        ReviewWaitsLater(job_id);
    }
  }
  for (const std::string& job_id : waits_to_review_) ReviewWaits(job_id);
  SaveDeployments();
  return status;
}

absl::Status Change::RunCommand() {
  switch (command_.change_case()) {
    case Command::kJobRegister:
      return Register(command_.job_register());
    case Command::kJobStop:
      return StopJob(command_.job_stop());
    case Command::kJobEvaluate:
      return Evaluate(command_.job_evaluate());
    case Command::kJobRevert:
      return Revert(command_.job_revert());
    case Command::kJobStable:
      return SetStable(command_.job_stable());
    case Command::kJobScale:
      return Scale(command_.job_scale());
    case Command::kJobDispatch:
      return Dispatch(command_.job_dispatch());
    case Command::kJobForce:
      return Force(command_.job_force());
    case Command::kDeploymentChange:
      return Steer(command_.deployment_change());
    case Command::kSchedulerChange:
      return Configure(command_.scheduler_change());
    case Command::kAllocationStop:
      return StopAllocation(command_.allocation_stop());
    case Command::kHostDrain:
      return SetDrain(command_.host_drain());
    case Command::kHostEligibility:
      return SetEligibility(command_.host_eligibility());
    case Command::kHostEvaluate:
      return Evaluate(command_.host_evaluate());
    case Command::kHostPurge:
      return Purge(command_.host_purge());
    case Command::kHostRegister:
      return Register(command_.host_register());
    case Command::kReports:
      for (const Report& report : command_.reports().reports()) Take(report);
      return absl::OkStatus();
    case Command::kPlans:
      for (const Plan& plan : command_.plans().plans()) Carry(plan);
      return absl::OkStatus();
    case Command::kExpiries:
      Expire(command_.expiries());
      return absl::OkStatus();
    case Command::kGarbage:
      Forget(command_.garbage());
      return absl::OkStatus();
    case Command::kLaunch:
      Start(command_.launch());
      return absl::OkStatus();
    case Command::kRegionStep:
      TakeStep(command_.region_step());
      return absl::OkStatus();
    case Command::kVolumePut:
      return PutVolume(command_.volume_put().volume());
    case Command::kVolumeDelete:
      return DeleteVolume(command_.volume_delete());
    case Command::kClaimDelete:
      return DeleteClaim(command_.claim_delete());
    case Command::kNamespacePut:
      return PutNamespace(command_.namespace_put());
    case Command::kNamespaceDelete:
      return DeleteNamespace(command_.namespace_delete());
    case Command::kPoolPut:
      return PutPool(command_.pool_put());
    case Command::kPoolDelete:
      return DeletePool(command_.pool_delete());
    case Command::kJobTag:
      return SetTag(command_.job_tag());
    case Command::kVolume:
      return CopyChange(*this).Run(command_.volume());
    case Command::kHostMeta:
      return SetMeta(command_.host_meta());
    case Command::CHANGE_NOT_SET:
      break;
  }
  return MakeError(ErrorCode::kValidationFailed, "the command is empty");
}

void Change::Save(Allocation allocation) {
  MutableDeployment(allocation.deployment_id());
  ReviewWaitsLater(allocation.job_id());
  allocation.set_modify_index(index());
  allocation.set_modify_unix_ms(now());
  tables_.Put(std::move(allocation));
}

void Change::Save(AllocationEdit allocation) {
  MutableDeployment(allocation->deployment_id());
  // Finished work also counts in the deployments of later versions.
  if (allocation->succeeded()) MutableDeploymentOf(allocation->job_id());
  ReviewWaitsLater(allocation->job_id());
  tables_.Commit(allocation, index(), now());
}

void Change::Save(Evaluation evaluation) {
  evaluation.set_modify_index(index());
  evaluation.set_modify_unix_ms(now());
  tables_.Put(std::move(evaluation));
}

void Change::Amend(const Evaluation& known,
                   absl::FunctionRef<void(Evaluation&)> edit) {
  tables_.Amend(known, [&](Evaluation& evaluation) {
    edit(evaluation);
    evaluation.set_modify_index(index());
    evaluation.set_modify_unix_ms(now());
  });
}

void Change::Save(Host host) {
  host.set_modify_index(index());
  tables_.Put(std::move(host));
}

void Change::Save(Deployment deployment) {
  deployment.set_modify_index(index());
  deployment.set_modify_unix_ms(now());
  tables_.Put(std::move(deployment));
}

std::string Change::NewId() {
  const Hash128 bits = Murmur3(command_.seed(), {index(), ++made_});
  return UuidOf(bits.high, bits.low);
}

Evaluation Change::NewEvaluation(const std::string& job_id,
                                 absl::string_view trigger) {
  Evaluation evaluation;
  evaluation.set_id(NewId());
  evaluation.set_job_id(job_id);
  evaluation.set_trigger(std::string(trigger));
  evaluation.set_priority(kUsualPriority);
  evaluation.set_create_index(index());
  evaluation.set_create_unix_ms(now());
  if (const JobVersion* version = tables_.FindCurrent(job_id)) {
    evaluation.set_job_type(version->job().type());
    evaluation.set_priority(version->job().priority());
    evaluation.set_version_index(version->index());
    const Deployment* deployment = tables_.FindDeployment(*version);
    if (deployment != nullptr && IsActive(*deployment)) {
      evaluation.set_deployment_id(deployment->id());
    }
  }
  return evaluation;
}

void Change::Ask(Evaluation evaluation) {
  evaluation.set_asked(true);
  evaluation.set_no_shutdown_delay(command_.job_stop().no_shutdown_delay());
  outcome_.add_evaluation_ids(evaluation.id());
  outcome_.set_version_index(evaluation.version_index());
  Save(std::move(evaluation));
}

// Reuses a pending evaluation if possible. Saving it with a new modify_index
// prevents a plan that is already in flight from closing it.
std::string Change::Wake(const std::string& job_id, absl::string_view trigger,
                         const std::string& host_id) {
  const JobIndex& job = tables_.IndexOfJob(job_id);
  if (job.unfinished == 0 && tables_.FindJob(job_id) == nullptr) return "";
  for (const auto& [key, open] : job.open) {
    if (open->status() != EVALUATION_STATUS_PENDING || open->asked() ||
        open->wait_until_unix_ms() != 0) {
      continue;
    }
    std::string id = open->id();
    if (open->modify_index() != index()) Amend(*open, [](Evaluation&) {});
    return id;
  }
  Evaluation evaluation = NewEvaluation(job_id, trigger);
  evaluation.set_host_id(host_id);
  std::string id = evaluation.id();
  Save(std::move(evaluation));
  return id;
}

void Change::Forget(const Garbage& garbage) {
  for (const std::string& id : garbage.jobs()) {
    RemoveIfGarbage(tables_, tables_.FindJob(id));
  }
  for (const std::string& id : garbage.allocations()) {
    RemoveIfGarbage(tables_, tables_.FindAllocation(id));
  }
  for (const std::string& id : garbage.evaluations()) {
    RemoveIfGarbage(tables_, tables_.FindEvaluation(id));
  }
  for (const std::string& id : garbage.hosts()) {
    RemoveIfGarbage(tables_, tables_.FindHost(id));
  }
  for (const std::string& id : garbage.deployments()) {
    RemoveIfGarbage(tables_, tables_.FindDeployment(id));
  }
}

absl::Status Change::Configure(const SchedulerChange& request) {
  if (request.has_check_index() &&
      request.check_index() != tables_.config().modify_index()) {
    outcome_.set_unchanged(true);
    return absl::OkStatus();
  }
  SchedulerConfig config = request.config();
  std::vector<std::string> renumbered;
  if (config.mesh_pool().empty()) {
    config.set_mesh_pool(tables_.config().mesh_pool());
  } else if (config.mesh_pool() != MeshPoolOf(tables_.config())) {
    // Nodes that are down get their new subnets when they return.
    for (const auto& [subnet, host] : tables_.index().mesh.by_subnet) {
      if (IsReady(*host)) renumbered.push_back(host->id());
    }
    const absl::Status left = LeaveMeshPool(config.mesh_pool());
    if (!left.ok()) return left;
  }
  FillUnsetSwitches(config, [this](const ClusterSwitch& one) {
    return (tables_.config().*one.get)();
  });
  config.set_modify_index(index());
  tables_.Put(std::move(config));
  for (const std::string& id : renumbered) {
    Host host = *tables_.FindHost(id);
    JoinMesh(host);
    Save(std::move(host));
  }
  context_.Audit(fsm::AUDIT_TYPE_SCHEDULER_CHANGE, "algorithm",
                 request.config().binpack() ? "binpack" : "spread");
  return absl::OkStatus();
}

}  // namespace jaco::jobs
