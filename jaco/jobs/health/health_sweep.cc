#include "jaco/jobs/health/health_sweep.h"

#include <algorithm>

#include "jaco/jobs/health/schedule_health.h"

namespace jaco::jobs {
namespace {

constexpr size_t kCostOfJob = 10;
constexpr Duration kSweepPauseMin = Seconds(3);
// Keeps the share of CPU time constant as the cluster grows.
constexpr Duration kSweepPausePerStep = Milliseconds(200);
constexpr Duration kSweepsUnreadMax = Seconds(600);

}  // namespace

size_t AssessmentCost(const JobTables& tables, const std::string& job_key) {
  size_t cost = kCostOfJob * (1 + tables.ChildrenOf(job_key).size());
  for (const auto& [name, group] : tables.IndexOfJob(job_key).groups)
    cost += group.slots.size();
  return cost;
}

void HealthSweep::Add(const std::string& job_key, JobHealth health) {
  ++summary_.by_health.at(static_cast<size_t>(health.health));
  for (Problem& problem : health.problems) {
    size_t& seen = problems_seen_[{problem.code, problem.severity}];
    if (++seen > HealthSummary::kOfOneKindMax) {
      ++summary_.omitted_problems;
    } else {
      summary_.problems.push_back(std::move(problem));
    }
  }
  for (const auto& [name, count] : health.services) {
    size_t& seen = count.healthy < count.desired ? short_services_seen_
                                                 : whole_services_seen_;
    if (++seen > HealthSummary::kOfOneKindMax) {
      ++summary_.omitted_services;
    } else {
      summary_.services.push_back({job_key, name, count});
    }
  }
}

std::optional<HealthSummary> HealthSweep::Step(const JobTables& tables,
                                               JobHealthCache& cache,
                                               const env::Clock& clock) {
  const int64_t now_unix_ms = absl::ToUnixMillis(clock.WallNow());
  ++steps_;
  size_t cost = 0;
  for (auto it = tables.jobs().lower_bound(next_key_);
       it != tables.jobs().end(); ++it) {
    const auto& [key, job] = *it;
    if (cost >= kHealthStepCost) {
      next_key_ = key;
      return std::nullopt;
    }
    if (IsReportedByParent(tables, job)) {
      ++cost;
      continue;
    }
    cost += AssessmentCost(tables, key);
    JobHealth health = cache.Assess(tables, job, now_unix_ms);
    AddScheduleProblems(tables, job, clock, health);
    Add(key, std::move(health));
  }
  return std::move(summary_);
}

HealthMonitor::HealthMonitor(env::EventLoop* loop, const env::Clock* clock,
                             Tables tables, env::Task swept)
    : loop_(loop),
      clock_(clock),
      tables_(std::move(tables)),
      swept_(std::move(swept)) {}

const HealthSummary* HealthMonitor::Read() {
  last_read_ = clock_->Now();
  if (timer_ == 0) {
    latest_.reset();
    Step();
  }
  return latest_ ? &*latest_ : nullptr;
}

bool HealthMonitor::Step() {
  auto summary = sweep_.Step(tables_(), cache_, *clock_);
  if (!summary) {
    timer_ = loop_->After(Milliseconds(1), [this] { OnTimer(); });
    return false;
  }
  latest_ = std::move(summary);
  const int64_t steps = std::exchange(sweep_, {}).steps();
  if (steps > 1 && clock_->Now() - last_read_ < kSweepsUnreadMax) {
    timer_ = loop_->After(std::max(kSweepPauseMin, kSweepPausePerStep * steps),
                          [this] { OnTimer(); });
  }
  return true;
}

void HealthMonitor::OnTimer() {
  timer_ = 0;
  if (Step()) swept_();
}

}  // namespace jaco::jobs
