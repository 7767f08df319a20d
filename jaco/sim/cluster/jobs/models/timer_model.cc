#include "jaco/sim/cluster/jobs/models/timer_model.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/placement_model.h"
#include "jaco/sim/cluster/jobs/models/plan_model.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// A leader that computes a command has looked at its timers within this time.
constexpr Duration kLeaderLookInterval = Milliseconds(300);
// One miss proves nothing, because the proposal of an expiry may be refused.
constexpr int kTimerMissesMax = 3;

std::string DrainTimerName(const jobs::Host& host) {
  return absl::StrCat("the deadline of drain ", host.drain().index(),
                      " of node ", host.id());
}
std::string FenceTimerName(const jobs::Allocation& one) {
  return "the wait for the lost allocation " + one.id();
}
std::string ProgressTimerName(const std::string& deployment,
                              const jobs::GroupDeployment& group) {
  return absl::StrCat("the deadline of group ", group.name(), " in deployment ",
                      deployment, " since entry ", group.progress_index());
}
std::string RescheduleTimerName(const jobs::Evaluation& one) {
  return absl::StrCat("the reschedule delay of ", one.job_id(), " since entry ",
                      one.modify_index());
}

std::map<std::string, Duration> RunningDeadlines(
    const jobs::JobTables& tables) {
  std::map<std::string, Duration> running;
  for (const auto& [id, host] : tables.hosts()) {
    if (!host.has_drain()) continue;
    if (!HasUnfinishedAllocations(tables, host,
                                  host.drain().ignore_system_jobs())) {
      running[DrainTimerName(host) + ", which is empty,"] = Duration();
    } else if (host.drain().deadline_ns() > 0 && !host.drain().forced()) {
      running[DrainTimerName(host)] = Nanoseconds(host.drain().deadline_ns());
    }
  }
  for (const auto& [id, one] : tables.allocations()) {
    if (one.fence_ns() > 0)
      running[FenceTimerName(one)] = Nanoseconds(one.fence_ns());
  }
  for (const auto& [id, deployment] : tables.deployments()) {
    if (deployment.status() != jobs::DEPLOYMENT_STATUS_RUNNING) continue;
    for (const jobs::GroupDeployment& group : deployment.groups()) {
      if (!LacksHealthyAllocations(group)) continue;
      const std::string name = ProgressTimerName(id, group);
      if (group.update().progress_deadline_ns() != 0) {
        running[name] = Nanoseconds(group.update().progress_deadline_ns());
      } else if (group.unhealthy() > 0) {
        running[name + ", which has an unhealthy allocation,"] = Duration();
      } else if (HasLostHealth(tables, deployment, group.name())) {
        running[name] = Nanoseconds(group.update().healthy_deadline_ns());
      }
    }
  }
  for (const jobs::Evaluation* one : tables.index().delayed) {
    running[RescheduleTimerName(*one)] = Milliseconds(std::max<int64_t>(
        0, one->wait_until_unix_ms() - one->create_unix_ms()));
  }
  return running;
}

}  // namespace

Duration TimerModel::Drift(Duration length) const {
  return length / 500'000 * drift_ppm_ + Milliseconds(2);
}

void TimerModel::Replace(Timers& timers,
                         const std::map<std::string, Duration>& running,
                         Instant now) {
  std::erase_if(timers, [&](const auto& timer) {
    return !running.contains(timer.first);
  });
  for (const auto& [name, length] : running)
    timers.try_emplace(name, Timer{length, now});
}

std::string TimerModel::OnEntry(const JobEntry& entry, Instant computed,
                                Instant now) {
  if (std::exchange(term_, entry.term) != entry.term) {
    previous_term_end_ = last_entry_;
    work_.clear();
    for (auto& [name, timer] : deadlines_)
      timer = {timer.length, timer.started};
  }
  last_entry_ = now;
  std::string error = CheckEarly(entry, now);
  Replace(deadlines_, RunningDeadlines(entry.after), now);
  for (const auto& [name, timer] : deadlines_) {
    if (timer.started == now) first_starts_.try_emplace(name, now);
  }
  // A leader with a backlog may not get to all of its work.
  const auto& plans = entry.command.plans().plans();
  const bool has_backlog =
      entry.command.has_expiries() || entry.command.has_launch() ||
      absl::c_any_of(plans, [&](const jobs::Plan& plan) {
        const jobs::Evaluation* evaluation =
            entry.before.FindEvaluation(plan.evaluation_id());
        return evaluation != nullptr &&
               (evaluation->wait_until_unix_ms() != 0 ||
                evaluation->status() == jobs::EVALUATION_STATUS_BLOCKED);
      });
  if (!error.empty() || !IsLeaderCommand(entry.command) || has_backlog)
    return error;
  error = CheckLate(deadlines_, computed, now);
  if (!error.empty() || now < next_search_) return error;
  next_search_ = now + kLeaderLookInterval;
  std::map<std::string, Duration> work;
  const PlacementModel nodes(entry.after);
  for (const auto& [id, job] : entry.after.jobs()) {
    const std::string what = FindUnscheduledWork(entry.after, nodes, id);
    if (!what.empty())
      work[absl::StrCat(what, ": an evaluation of version ",
                        entry.after.FindCurrent(id)->number())] = Duration();
  }
  Replace(work_, work, now);
  return CheckLate(work_, computed, now);
}

std::string TimerModel::CheckEarly(const JobEntry& entry, Instant now) const {
  std::string error;
  const auto expect_due = [&](const std::string& name,
                              Instant restarted = Instant()) {
    const auto timer = deadlines_.find(name);
    if (timer == deadlines_.end()) return;
    const Duration length = timer->second.length;
    const Duration age = now - std::max(first_starts_.at(name), restarted);
    if (age + Drift(length) >= length) return;
    error = absl::StrCat(name, " expired after ", age.milliseconds(), " of ",
                         length.milliseconds(), " ms");
  };
  const jobs::Expiries& expiries = entry.command.expiries();
  for (const std::string& id : expiries.fences()) {
    if (const jobs::Allocation* one = entry.before.FindAllocation(id))
      expect_due(FenceTimerName(*one));
  }
  for (const jobs::Stall& stall : expiries.stalls()) {
    jobs::GroupDeployment group;
    group.set_name(stall.group());
    group.set_progress_index(stall.progress_index());
    expect_due(ProgressTimerName(stall.deployment_id(), group),
               previous_term_end_);
  }
  // Drains and reschedules may also follow the leader's wall clock.
  for (const auto& [id, host] : entry.before.hosts()) {
    const jobs::Drain& drain = host.drain();
    if (!absl::c_linear_search(expiries.drains(), drain.index())) continue;
    if (drain.deadline_ns() == 0 &&
        HasUnfinishedAllocations(entry.before, host,
                                 drain.ignore_system_jobs())) {
      return DrainTimerName(host) + " expired, but the drain has no deadline";
    }
    if (clocks_are_right_ &&
        entry.unix_ms < drain.start_unix_ms() +
                            Nanoseconds(drain.deadline_ns()).milliseconds())
      expect_due(DrainTimerName(host));
  }
  for (const jobs::Plan& plan : entry.command.plans().plans()) {
    const jobs::Evaluation* one =
        entry.before.FindEvaluation(plan.evaluation_id());
    if (clocks_are_right_ && one != nullptr &&
        entry.unix_ms < one->wait_until_unix_ms())
      expect_due(RescheduleTimerName(*one));
  }
  return error;
}

std::string TimerModel::CheckLate(Timers& timers, Instant computed,
                                  Instant now) const {
  const Instant looked = computed - kLeaderLookInterval;
  for (auto& [name, timer] : timers) {
    if (!timer.applied.has_value()) timer.applied = now;
    if (!timer.noticed.has_value() && looked > *timer.applied)
      timer.noticed = now;
    if (!timer.noticed.has_value() ||
        looked <= *timer.noticed + timer.length + Drift(timer.length) ||
        looked <= timer.last_miss)
      continue;
    timer.last_miss = now;
    if (++timer.misses < kTimerMissesMax) continue;
    return absl::StrCat(name, " is overdue by ",
                        (now - timer.started - timer.length).milliseconds(),
                        " ms");
  }
  return "";
}

}  // namespace jaco::sim
