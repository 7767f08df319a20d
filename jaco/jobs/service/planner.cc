#include "jaco/jobs/service/planner.h"

#include <algorithm>
#include <utility>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/scheduler/scheduler.h"

namespace jaco::jobs {
namespace {

// A batch takes no more jobs once it has examined this many nodes and
// allocations.
constexpr uint64_t kEffortMax = 10'000;
constexpr uint64_t kEffortOfJob = 100;
// The row changes that every plan costs: it closes one evaluation and may
// create another.
constexpr int kChangesOfPlan = 2;
// This many bytes of a plan count as one more row change, which keeps commands
// small.
constexpr size_t kBytesOfChange = 1 << 10;
// The minimum interval between retries of blocked evaluations, however often
// capacity is freed.
constexpr Duration kPassPause = Milliseconds(100);

bool SaysTheSame(const Plan& plan, const Evaluation& blocked) {
  return std::equal(plan.unplaced().begin(), plan.unplaced().end(),
                    blocked.unplaced().begin(), blocked.unplaced().end(),
                    [](const Unplaced& a, const Unplaced& b) {
                      return a.SerializeAsString() == b.SerializeAsString();
                    });
}

// Returns true if the plan has work that none of the job's open evaluations
// covers.
bool IsOverlooked(const Plan& plan, const JobIndex& job) {
  bool blocked = false;
  bool delayed = false;
  for (const auto& [key, open] : job.open) {
    blocked |= open->status() == EVALUATION_STATUS_BLOCKED;
    delayed |= open->wait_until_unix_ms() != 0;
  }
  return HasChanges(plan) || (!plan.unplaced().empty() && !blocked) ||
         (plan.wait_until_unix_ms() != 0 && !delayed);
}

}  // namespace

class Planner::Batch {
 public:
  Batch(const JobTables& tables, const Moment& moment, int changes)
      : wall_ms_(moment.wall_ms), round_(tables, moment.seed, changes) {}

  const JobTables& tables() const { return round_.tables(); }
  Plans& plans() { return plans_; }
  bool IsFull() const {
    return round_.IsFull() || round_.effort() >= kEffortMax;
  }
  // Returns true if one plan may have lacked capacity because another plan
  // reserved it. That other plan may still be rejected.
  bool MayHaveCrowdedOut() const { return has_placed_ && has_unplaced_; }

  // Plans an evaluation. Returns nullopt if the batch already has a plan for
  // its job.
  std::optional<Plan> PlanFor(const Evaluation& evaluation) {
    round_.CountEffort(1);
    if (planned_.contains(evaluation.job_id())) return std::nullopt;
    Plan plan =
        Schedule(evaluation.job_id(),
                 {.now_unix_ms = wall_ms_,
                  .force_reschedule = evaluation.force_reschedule(),
                  .waited_until_unix_ms = evaluation.wait_until_unix_ms()});
    plan.set_evaluation_id(evaluation.id());
    plan.set_evaluation_modify_index(evaluation.modify_index());
    return plan;
  }
  Plan PlanFor(const std::string& job_id) {
    return Schedule(job_id, {.now_unix_ms = wall_ms_});
  }

  void Add(Plan plan) {
    round_.CountChanges(
        kChangesOfPlan +
        static_cast<int64_t>(plan.ByteSizeLong() / kBytesOfChange));
    planned_.insert(plan.job_id());
    *plans_.add_plans() = std::move(plan);
  }

 private:
  Plan Schedule(const std::string& job_id, const ScheduleOptions& occasion) {
    round_.CountEffort(kEffortOfJob);
    Plan plan = jobs::Schedule(job_id, occasion, &round_);
    has_placed_ |= !plan.placements().empty();
    has_unplaced_ |= !plan.unplaced().empty();
    return plan;
  }

  const int64_t wall_ms_;
  Round round_;
  Plans plans_;
  std::set<std::string> planned_;  // The IDs of the jobs that have a plan.
  bool has_placed_ = false;
  bool has_unplaced_ = false;
};

Planner::Planner(const server::JobOptions& options, Instant now)
    : options_(options), next_sweep_(now + options.sweep_every) {}

Plans Planner::Next(const JobTables& tables, const Moment& moment) {
  const int changes =
      options_.plan_changes > 0 ? options_.plan_changes : kChangesPerCommand;
  Batch batch(tables, moment, changes);
  PlanRipe(batch);
  PlanBlocked(batch, moment.now);
  for (const Evaluation* evaluation : tables.index().due) {
    if (batch.IsFull()) break;
    if (auto plan = batch.PlanFor(*evaluation)) batch.Add(*std::move(plan));
  }
  if (batch.MayHaveCrowdedOut()) tried_with_.reset();
  if (batch.plans().plans().empty() && tables.index().due.empty()) {
    Sweep(batch, moment.now);
  }
  return std::move(batch.plans());
}

// Plans the delayed evaluations that are due. Each stays in ripe_ until it is
// closed.
void Planner::PlanRipe(Batch& batch) {
  for (auto id = ripe_.begin(); id != ripe_.end() && !batch.IsFull();) {
    const Evaluation* evaluation = batch.tables().FindEvaluation(*id);
    if (evaluation == nullptr || !IsOpen(*evaluation)) {
      id = ripe_.erase(id);
      continue;
    }
    if (auto plan = batch.PlanFor(*evaluation)) batch.Add(*std::move(plan));
    ++id;
  }
}

// Retries blocked evaluations. Each stays in blocked_ until a retry changes no
// allocation.
void Planner::PlanBlocked(Batch& batch, Instant now) {
  const Index& index = batch.tables().index();
  // A service may have been stopped for the copy that has just ended.
  const size_t copies = batch.tables().copies().active.size();
  if (std::exchange(active_copies_, copies) > copies) next_pass_ = now;
  if (blocked_.empty() && tried_with_ != index.capacity_epoch &&
      now >= next_pass_) {
    tried_with_ = index.capacity_epoch;
    for (const Evaluation* one : index.blocked) {
      blocked_.push_back(one->id());
    }
  }
  for (auto id = blocked_.begin(); id != blocked_.end() && !batch.IsFull();) {
    next_pass_ = now + kPassPause;
    const Evaluation* evaluation = batch.tables().FindEvaluation(*id);
    if (evaluation == nullptr || !IsOpen(*evaluation)) {
      id = blocked_.erase(id);
      continue;
    }
    std::optional<Plan> plan = batch.PlanFor(*evaluation);
    const bool stays = !plan.has_value() || HasChanges(*plan);
    if (plan.has_value() && (stays || !SaysTheSame(*plan, *evaluation))) {
      batch.Add(*std::move(plan));
    }
    id = stays ? id + 1 : blocked_.erase(id);
  }
}

// Lists all jobs when a sweep is due. Otherwise lists the rebalancing jobs if
// capacity has been freed, because it may offer them a better node.
void Planner::ListForSweep(const JobTables& tables, Instant now) {
  const Index& index = tables.index();
  if (options_.sweep_every != Duration() && now >= next_sweep_) {
    next_sweep_ = now + options_.sweep_every;
    for (const auto& [id, job] : tables.jobs()) sweep_.push_back(id);
    for (const auto& [id, job] : index.jobs) {
      if (job.unfinished > 0 && tables.FindJob(id) == nullptr) {
        sweep_.push_back(id);
      }
    }
  } else if (balanced_with_ != index.capacity_epoch && now >= next_balance_) {
    next_balance_ = now + options_.heartbeat_ttl / 4;
    balanced_with_ = index.capacity_epoch;
    sweep_.assign(index.rebalancing.begin(), index.rebalancing.end());
  }
}

void Planner::Sweep(Batch& batch, Instant now) {
  const JobTables& tables = batch.tables();
  if (sweep_.empty()) ListForSweep(tables, now);
  for (; !sweep_.empty() && !batch.IsFull(); sweep_.pop_front()) {
    const std::string& id = sweep_.front();
    if (!IsOverlooked(batch.PlanFor(id), tables.IndexOfJob(id))) continue;
    Plan wake;
    wake.set_job_id(id);
    batch.Add(std::move(wake));
  }
}

}  // namespace jaco::jobs
