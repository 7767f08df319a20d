#include "jaco/sim/cluster/jobs/models/job_models.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/launch_rules.h"
#include "jaco/sim/cluster/jobs/models/command_model.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/plan_model.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/cluster/world/job_times.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {
namespace {

GarbageModel::Retention RetentionIn(const SwarmOptions& options) {
  const server::JobOptions times = JobOptionsOf(options);
  return {times.keep_allocations, times.keep_jobs, times.keep_hosts};
}

// Fills in the command and its time. Returns false if it is not about jobs.
bool ReadJobEntry(absl::string_view bytes, JobEntry& entry) {
  fsm::Command outer;
  if (!outer.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return false;
  entry.unix_ms = outer.time_unix_ms();
  return ReadJobCommand(outer, entry.command);
}

}  // namespace

JobModels::JobModels(World& world, const jobs::JobTables& tables,
                     bool clocks_are_right)
    : world_(world),
      tables_(tables),
      clocks_are_right_(clocks_are_right),
      before_(fsm::NewClusterState(kStateLimits)),
      timers_(world.options().drift_ppm_max + world.options().drift_ppm_beyond,
              clocks_are_right),
      garbage_(RetentionIn(world.options())) {
  if (!clocks_are_right) garbage_.AllowForced();
}

void JobModels::OnEntry(const raft::Entry& entry,
                        const fsm::ApplyResult* result, bool changed_rows) {
  if (result == nullptr) return before_.AdvanceTo(entry.id.index);
  JobEntry job{.before = before_.Get<jobs::JobState>().tables(),
               .after = tables_,
               .command = {},
               .index = entry.id.index.value(),
               .term = entry.id.term.value(),
               .status = result->status,
               .changed_rows = changed_rows};
  const bool unsupported =
      !job.status.ok() && CodeOf(job.status) == ErrorCode::kConfigMismatch;
  if (!unsupported && !world_.findings().first().has_value() &&
      ReadJobEntry(entry.data, job) &&
      job.outcome.ParseFromString(result->reply)) {
    job.command.clear_seed();
    job.command.clear_powers();
    if (job.command.has_job_revert())
      job.command.mutable_job_revert()->clear_powers();
    commit_times_[job.index] = world_.now();
    Check(job);
    if (IsLeaderCommand(job.command)) {
      last_leader_command_ = job.index;
    } else if (!job.command.has_reports() && !job.command.has_host_register()) {
      applied_[job.index] = {std::move(job.command), job.status,
                             std::move(job.outcome)};
    }
  }
  if (changed_rows) last_change_ = job.index;
  const bool applied = before_.Apply(entry.id.index, entry.data).ok();
  JACO_CHECK(applied);
  before_.DiscardRowEdits();
}

void JobModels::CheckProposal() {
  const NodeNumber leader = world_.Leader();
  if (leader == kWorld || world_.findings().first().has_value()) return;
  const auto* server = world_.node(leader).server();
  if (server == nullptr || server->raft() == nullptr) return;
  const auto& log = server->raft()->log();
  const raft::EntryId last = log.last();
  const uint64_t applied = server->state().applied().value();
  const raft::EntryId previous = std::exchange(leader_last_, last);
  if (std::exchange(leader_applied_, applied) != applied ||
      previous.term != last.term || previous.index.Next() != last.index ||
      server->raft()->role() != raft::Role::kLeader)
    return;
  // Prefer tables whose indexes have never been rebuilt from a snapshot.
  const jobs::JobTables& tables =
      applied >= last_change_ && applied <= last_index()
          ? tables_
          : server->state().Get<jobs::JobState>().tables();
  JobEntry entry{.before = tables,
                 .after = tables,
                 .command = {},
                 .index = last.index.value()};
  const raft::Entry& proposed = *log.At(last.index);
  if (proposed.kind != raft::EntryKind::kCommand ||
      !ReadJobEntry(proposed.data, entry))
    return;
  const jobs::Command& command = entry.command;
  if (command.has_plans())
    Report("job_plan", entry,
           CheckPlans(tables, command.plans(), entry.unix_ms));
  if (command.has_garbage())
    Report("job_garbage", entry,
           garbage_.CheckProposal(tables, command.garbage(), entry.unix_ms));
  if (command.has_launch())
    Report("job_launch", entry,
           CheckProposedLaunch(tables, command.launch(), entry.unix_ms));
}

void JobModels::Report(absl::string_view invariant, const JobEntry& entry,
                       const std::string& error) {
  if (error.empty()) return;
  const auto* kind = jobs::Command::descriptor()->FindFieldByNumber(
      entry.command.change_case());
  world_.findings().Report(
      invariant, absl::StrCat(error, " (entry ", entry.index, ", ",
                              kind == nullptr ? "empty" : kind->name(), ")"));
}

void JobModels::Check(const JobEntry& entry) {
  if (const std::string error = CheckCommand(entry); !error.empty()) {
    return Report("job_command", entry,
                  absl::StrCat(DescribeJobCommand(entry.command), ": ", error));
  }
  if (!entry.status.ok()) return;
  Report("job_garbage", entry, garbage_.CheckRemovals(entry));
  if (world_.findings().first().has_value()) return;
  Report("job_command", entry, CheckJobRecordChanges(entry));
  Report("job_node", entry, CheckNodeChanges(entry));
  Report("job_allocation", entry, CheckAllocationChanges(entry));
  Report("job_deployment", entry, CheckDeploymentChanges(entry));
  Report("job_evaluations", entry, CheckEvaluationChanges(entry));
  // The leader had applied at least this entry when it computed the command.
  uint64_t known = last_leader_command_;
  for (const jobs::Plan& plan : entry.command.plans().plans())
    known = std::max(known, plan.evaluation_modify_index());
  Report("job_deadline", entry,
         timers_.OnEntry(entry, commit_times_[known], world_.now()));
  if (!entry.command.has_garbage()) return;

  for (const auto& [id, job] : tables_.jobs()) {
    if (tables_.StatusOf(id) != PredictJobStatus(tables_, id))
      Report("job_counts", entry, id + " has the wrong status");
  }
}

}  // namespace jaco::sim
