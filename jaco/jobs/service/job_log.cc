#include "jaco/jobs/service/job_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "jaco/base/endian.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/jobs/state/machine.h"

namespace jaco::jobs {
namespace {

// Clears the fields that servers below Feature::kContainers cannot read. Jobs
// with such fields are refused instead.
void DropLevel8Fields(Command& command) {
  command.clear_powers();
  if (command.has_job_revert()) {
    Capabilities& powers = *command.mutable_job_revert()->mutable_powers();
    powers.clear_host_access();
    powers.clear_raw_exec();
    powers.clear_reads_nodes();
  } else if (command.has_host_register()) {
    DropLevel8Facts(command.mutable_host_register()->mutable_facts());
  } else if (command.scheduler_change().has_config()) {
    command.mutable_scheduler_change()->mutable_config()->clear_mesh_pool();
  } else if (command.has_reports()) {
    for (Report& report : *command.mutable_reports()->mutable_reports()) {
      for (TaskState& task : *report.mutable_tasks()) task.clear_address();
    }
  } else if (command.has_plans()) {
    for (Plan& plan : *command.mutable_plans()->mutable_plans()) {
      for (Placement& one : *plan.mutable_placements()) {
        one.clear_matched_index();
      }
    }
  }
}

// A client may send back the configuration that it has read.
void DropSwitchesThatAreOff(SchedulerChange& change) {
  SchedulerConfig& config = *change.mutable_config();
  for (const ClusterSwitch& one : kClusterSwitches) {
    if ((config.*one.get)() == kSwitchOff) (config.*one.set)(kSwitchUnset);
  }
}

void DropPlacementScores(Plans& plans) {
  for (Plan& plan : *plans.mutable_plans()) {
    for (Placement& one : *plan.mutable_placements()) one.clear_scores();
  }
}

void DropCheckHistory(Reports& reports) {
  for (Report& report : *reports.mutable_reports()) {
    for (CheckState& check : *report.mutable_checks())
      check.clear_failed_after_passing();
  }
}

// Makes the checks that the state machine omits at the cluster's feature level.
absl::Status CheckProposal(const server::NodeHandle& node,
                           const Command& command) {
  const bool is_mixed = !node.state().Has(fsm::Feature::kContainers);
  const Job& job = command.job_register().job();
  absl::Status status;
  if (is_mixed) status = CheckOverwrite(JobTablesOf(node), command);
  if (command.has_job_register() &&
      (!node.state().Has(fsm::Feature::kDataSafety) || HasPatterns(job))) {
    status.Update(CheckJob(job, node.state().feature_level()));
  }
  return status;
}

}  // namespace

const JobTables& JobTablesOf(const server::NodeHandle& node) {
  return node.state().Get<JobState>().tables();
}

int64_t WallMs(const server::NodeHandle& node) {
  return absl::ToUnixMillis(node.env().clock->WallNow());
}

// Registering a job needs kDeployments, because an older server would not
// create the job's deployment. So do the commands and options that an older
// server does not know. All other newer state results from these commands.
fsm::Feature FeatureOf(const Command& command) {
  const SchedulerConfig& config = command.scheduler_change().config();
  const auto is_on = [&](const ClusterSwitch& one) {
    return (config.*one.get)() == kSwitchOn;
  };
  if (command.job_register().stop() || command.has_expected_index() ||
      command.pool_put().node_identity_ttl_ns() != 0 ||
      command.job_register().job().is_in_region() ||
      command.job_stop().version_index() != 0 ||
      command.deployment_change().has_unblock() || command.has_region_step()) {
    return fsm::Feature::kRegions;
  }
  if (command.has_volume() || command.volume_delete().purge() ||
      command.host_drain().moves_volumes() ||
      command.namespace_put().has_grants() ||
      std::ranges::any_of(kClusterSwitches, is_on)) {
    return fsm::Feature::kDataSafety;
  }
  if (command.has_job_tag() || command.has_host_meta() ||
      command.job_stop().no_shutdown_delay() ||
      command.allocation_stop().no_shutdown_delay()) {
    return fsm::Feature::kOperations;
  }
  if (command.change_case() >= Command::kVolumePut ||
      MeshPoolOf(config) != kDefaultMeshPool) {
    return fsm::Feature::kContainers;
  }
  const bool is_new = command.has_job_register() ||
                      command.change_case() > Command::kGarbage ||
                      command.host_drain().ignore_system_jobs();
  return is_new ? fsm::Feature::kDeployments : fsm::Feature::kJobs;
}

fsm::Command ForLog(const server::NodeHandle& node, Command command) {
  if (!node.state().Has(fsm::Feature::kContainers)) DropLevel8Fields(command);
  if (command.has_scheduler_change() &&
      !node.state().Has(fsm::Feature::kDataSafety))
    DropSwitchesThatAreOff(*command.mutable_scheduler_change());
  if (command.has_plans() && !node.state().Has(fsm::Feature::kOperations))
    DropPlacementScores(*command.mutable_plans());
  if (command.has_reports() && !node.state().Has(fsm::Feature::kDataSafety))
    DropCheckHistory(*command.mutable_reports());
  command.clear_seed();
  AppendLittleEndian(env::DrawSeed(*node.env().entropy),
                     command.mutable_seed());
  fsm::Command entry;
  entry.set_needs_level(static_cast<uint32_t>(FeatureOf(command)));
  return CommandWith(std::move(entry), JobState::kCommand, command);
}

void ProposeJobs(server::NodeHandle& node, const server::Caller& caller,
                 Command command, server::Reply<Outcome> reply) {
  if (command.has_job_register() &&
      !node.state().Has(fsm::Feature::kContainers)) {
    DropWhatLevel7Ignores(*command.mutable_job_register()->mutable_job());
  }
  if (absl::Status status = CheckProposal(node, command); !status.ok()) {
    return node.Refuse(std::move(status), std::move(reply));
  }
  node.Propose(
      caller, ForLog(node, std::move(command)),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& result,
                                 raft::LogIndex /*index*/) mutable {
        if (!result.ok()) return reply(result.status());
        Outcome outcome;
        if (!outcome.ParseFromString(*result)) {
          return reply(absl::InternalError(
              "cannot parse the state machine's reply to a job command"));
        }
        reply(std::move(outcome));
      });
}

}  // namespace jaco::jobs
