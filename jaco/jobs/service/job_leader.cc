#include "jaco/jobs/service/job_leader.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/job_log.h"

namespace jaco::jobs {

JobLeader::JobLeader(server::NodeHandle* node)
    : node_(node), task_(node, JobTimers::TickOf(node->options().jobs), [this] {
        return Look();
      }) {}

JobLeader::LeaderState& JobLeader::CurrentLeaderState() {
  if (task_.TakeNewLeadership() || !leader_state_.has_value()) {
    leader_state_.emplace(node_->options().jobs, node_->env());
    has_updates_ = true;
  }
  return *leader_state_;
}

bool JobLeader::HasRows() const {
  const JobTables& tables = JobTablesOf(*node_);
  return !tables.hosts().empty() || !tables.jobs().empty() ||
         !tables.index().jobs.empty();
}

void JobLeader::OnStateMoved() {
  if (!IsLeader()) return leader_state_.reset();
  CurrentLeaderState();
  if (std::exchange(has_updates_, false) && HasRows()) task_.Wake();
}

void JobLeader::OnHeartbeat(const std::string& host_id) {
  CurrentLeaderState().timers.OnHeartbeat(host_id, node_->env().clock->Now());
}

void JobLeader::OnClock(const std::string& host_id, int64_t wall_ms) {
  CurrentLeaderState().copies.OnClock(host_id, wall_ms);
}

void JobLeader::CollectNow() {
  CurrentLeaderState().collector.Force();
  task_.Wake();
}

// Proposes the next pending command, if any. Returns true to run again after
// one tick.
bool JobLeader::Look() {
  LeaderState& leader_state = CurrentLeaderState();
  if (!task_.IsSettled()) {
    has_updates_ = true;
    return true;
  }
  if (std::optional<Command> command = NextCommand(leader_state)) {
    has_updates_ = true;
    task_.Propose(ForLog(*node_, *std::move(command)));
    return true;
  }
  if (!leader_state.planner.IsBusy() && !leader_state.collector.IsBusy())
    return HasRows();
  task_.Wake();
  return false;
}

std::optional<Command> JobLeader::NextCommand(LeaderState& leader_state) {
  const JobTables& tables = JobTablesOf(*node_);
  const Instant now = node_->env().clock->Now();
  const int64_t wall_ms = WallMs(*node_);
  Command command;
  JobTimers::Due due = leader_state.timers.TakeDue(tables, now, wall_ms);
  for (const std::string& id : due.evaluations)
    leader_state.planner.OnEvaluationDue(id);
  if (due.expiries.ByteSizeLong() > 0) {
    Log(due.expiries);
    *command.mutable_expiries() = std::move(due.expiries);
    return command;
  }
  if (auto copy = leader_state.copies.Next(tables, now, wall_ms)) {
    *command.mutable_volume() = *std::move(copy);
    return command;
  }
  // Alternate between launches and plans, so that neither starves the other.
  if (!std::exchange(leader_state.has_launched, false)) {
    if (auto launch = NextLaunch(leader_state)) return launch;
  }
  Plans plans = leader_state.planner.Next(
      tables, {now, wall_ms, env::DrawSeed(*node_->env().entropy)});
  if (!plans.plans().empty()) {
    *command.mutable_plans() = std::move(plans);
    return command;
  }
  if (auto launch = NextLaunch(leader_state)) return launch;
  Garbage garbage = leader_state.collector.Next(tables, now, wall_ms);
  if (garbage.ByteSizeLong() == 0) return std::nullopt;
  *command.mutable_garbage() = std::move(garbage);
  return command;
}

std::optional<Command> JobLeader::NextLaunch(LeaderState& leader_state) {
  std::optional<Launch> launch =
      leader_state.launcher.Next(JobTablesOf(*node_), WallMs(*node_));
  if (!launch.has_value()) return std::nullopt;
  if (node_->state().Has(fsm::Feature::kContainers)) {
    SkipIfRestored(JobTablesOf(*node_), node_->state().audit(),
                   *node_->env().clock, *launch);
  }
  leader_state.has_launched = true;
  Command command;
  *command.mutable_launch() = *std::move(launch);
  return command;
}

void JobLeader::Log(const Expiries& expiries) const {
  for (const std::string& id : expiries.silent_hosts()) {
    node_->env().logger->Write(
        LogLevel::kWarning, "jobs",
        absl::StrCat("the agent of ",
                     JobTablesOf(*node_).FindHost(id)->facts().name(),
                     " missed its heartbeats: marking the node as down and "
                     "replacing its allocations"));
  }
  for (const Stall& stall : expiries.stalls()) {
    node_->env().logger->Write(
        LogLevel::kWarning, "jobs",
        absl::StrCat("the deployment of ",
                     JobLabel(JobTablesOf(*node_)
                                  .FindDeployment(stall.deployment_id())
                                  ->job_id()),
                     " is failing: group ", stall.group(),
                     " has not become healthy"));
  }
}

}  // namespace jaco::jobs
