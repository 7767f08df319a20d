#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"

namespace jaco::sim {
namespace {

// Returns the ID of the deployment that a new or updated allocation joins.
std::string DeploymentToJoin(const JobEntry& entry,
                             const jobs::Allocation& one) {
  const jobs::Deployment* deployment =
      entry.before.FindDeployment(entry.after.VersionOf(one));
  return IsInProgress(deployment) &&
                 jobs::FindGroup(*deployment, one.group()) != nullptr
             ? deployment->id()
             : "";
}

// Returns the allocations that fill the same position as `one`, oldest first.
std::vector<const jobs::Allocation*> WithSameName(const jobs::JobTables& tables,
                                                  const jobs::Allocation& one) {
  std::vector<const jobs::Allocation*> all = tables.AllocationsOf(one.job_id());
  std::erase_if(all, [&](const jobs::Allocation* other) {
    return other->slot() != one.slot() || other->canary() != one.canary() ||
           other->host_seat() != one.host_seat() ||
           other->group() != one.group() || other->id() == one.id();
  });
  return all;
}

// Returns true if another allocation may still use the name or the resources of
// `one`.
bool MustBeHeld(const jobs::JobTables& tables, const jobs::Allocation& one) {
  for (const jobs::Allocation* other : WithSameName(tables, one)) {
    if (IsUnfinished(*other) || other->fence_ns() > 0) return true;
  }
  return absl::c_any_of(one.awaited(), [&](const std::string& id) {
    const jobs::Allocation* other = tables.FindAllocation(id);
    return other != nullptr && IsUnfinished(*other);
  });
}

void PredictServiceNames(const jobs::Group& group, jobs::Allocation& one) {
  std::set<std::string> names;
  for (const jobs::Service& service : group.services())
    names.insert(service.name());
  one.mutable_services()->Assign(names.begin(), names.end());
}

// Appends the reschedules of `from` to the list of `to` that fits their
// version.
void PassOnReschedules(const jobs::Allocation& from, jobs::Allocation& to) {
  for (const auto* events : {&from.other_reschedules(), &from.reschedules()}) {
    for (const jobs::Reschedule& event : *events) {
      *(event.version_index() == to.version_index()
            ? to.add_reschedules()
            : to.add_other_reschedules()) = event;
    }
  }
}

jobs::Reschedule RescheduleAfter(const JobEntry& entry,
                                 const jobs::Allocation& one) {
  jobs::Reschedule event;
  event.set_unix_ms(entry.unix_ms);
  event.set_previous_id(one.id());
  event.set_previous_host_id(one.host_id());
  event.set_version_index(one.version_index());
  return event;
}

bool IsStoppedWithoutDelay(const JobEntry& entry, const jobs::Plan& plan) {
  return absl::c_any_of(entry.before.evaluations(), [&](const auto& row) {
    const jobs::Evaluation& one = row.second;
    return one.no_shutdown_delay() && one.job_id() == plan.job_id() &&
           one.status() == jobs::EVALUATION_STATUS_PENDING &&
           (plan.version_index() == 0 ||
            plan.version_index() == one.version_index());
  });
}

class AllocationPredictor {
 public:
  AllocationPredictor(const JobEntry& entry, const jobs::Allocation& before,
                      const jobs::Allocation& after)
      : entry_(entry),
        before_(before),
        after_(after),
        group_(entry.after.GroupOf(after)),
        next_(before) {}

  const jobs::Allocation& Predict() {
    const jobs::Command& command = entry_.command;
    const std::string& id = before_.id();
    for (const jobs::Report& report : command.reports().reports()) {
      if (report.id() == id) OnReport(report);
    }
    const jobs::Host* host = entry_.after.FindHost(before_.host_id());
    if (IsUnfinished(next_) && (host == nullptr || host->down_index() != 0))
      OnLost();
    if (absl::c_linear_search(command.expiries().fences(), id))
      next_.set_fence_ns(0);
    if (command.allocation_stop().id() == id)
      Stop(jobs::STOP_REASON_OPERATOR,
           command.allocation_stop().no_shutdown_delay());
    const auto& verdicts = command.deployment_change().verdicts();
    if (absl::c_linear_search(verdicts.healthy(), id))
      SetVerdict(jobs::VERDICT_HEALTHY);
    if (absl::c_linear_search(verdicts.unhealthy(), id))
      SetVerdict(jobs::VERDICT_UNHEALTHY);
    for (const jobs::Plan& plan : command.plans().plans()) {
      if (PlanApplies(entry_, plan)) OnPlan(plan);
    }
    if (before_.held()) OnHeld();
    if (after_.modify_index() == entry_.index) MarkModified(entry_, next_);
    return next_;
  }

 private:
  bool IsBatch() const {
    return jobs::IsBatch(entry_.after.VersionOf(after_).job().type());
  }
  bool IsManual() const {
    return group_.update().health_check() == jobs::HEALTH_CHECK_MANUAL;
  }

  void SetVerdict(jobs::Verdict verdict) {
    next_.set_verdict(verdict);
    next_.set_verdict_unix_ms(verdict == jobs::VERDICT_NONE ? 0
                                                            : entry_.unix_ms);
  }

  void OnHeld() {
    // A held allocation is dropped if its predecessor succeeds after all.
    for (const jobs::Allocation* other : WithSameName(entry_.after, after_)) {
      // After a lost predecessor, another report may have released it first.
      const bool escaped = other->status() == jobs::CLIENT_STATUS_LOST &&
                           ShouldRun(after_) &&
                           entry_.command.reports().reports_size() > 1;
      if (other->modify_index() == entry_.index &&
          SucceededFor(*other, entry_.before.VersionOf(before_)) && !escaped)
        Stop(jobs::STOP_REASON_NOT_NEEDED);
    }
    next_.set_held(IsUnfinished(next_) && MustBeHeld(entry_.after, next_));
    if (!next_.held())
      next_.set_order_index(IsUnfinished(next_) ? entry_.index
                                                : after_.order_index());
  }

  void OnPlan(const jobs::Plan& plan) {
    const std::string& id = before_.id();
    for (const jobs::Stop& stop : plan.stops()) {
      if (stop.id() == id && ShouldRun(next_))
        Stop(stop.reason(), IsStoppedWithoutDelay(entry_, plan));
    }
    if (ShouldRun(next_) && absl::c_linear_search(plan.updates(), id))
      OnUpdateInPlace();
    for (const std::string& canary : plan.adoptions()) {
      if (canary == id && ShouldRun(next_)) OnPromoted();
      const jobs::Allocation* promoted = entry_.after.FindAllocation(canary);
      if (promoted == nullptr || promoted->previous_id() != id) continue;
      next_.set_next_id(canary);
      if (ShouldRun(next_)) Stop(jobs::STOP_REASON_UPDATE);
    }
    for (const jobs::Placement& placement : plan.placements()) {
      if (WasPlaced(entry_, placement.id())) OnPlacement(placement);
    }
  }

  void OnPlacement(const jobs::Placement& placement) {
    constexpr jobs::StopReason kReasonByCause[] = {
        jobs::STOP_REASON_NONE, jobs::STOP_REASON_UPDATE,
        jobs::STOP_REASON_MIGRATION, jobs::STOP_REASON_RESCHEDULED,
        jobs::STOP_REASON_REBALANCED};
    if (placement.previous_id() == before_.id()) {
      next_.set_next_id(placement.id());
      if (placement.cause() != jobs::CAUSE_MISSING)
        Stop(kReasonByCause[placement.cause()]);
    }
    if (ShouldRun(next_) &&
        absl::c_linear_search(placement.victims(), before_.id())) {
      next_.set_preempted_by(placement.id());
      Stop(jobs::STOP_REASON_PREEMPTED);
    }
  }

  void OnPromoted() {
    next_.set_canary(false);
    next_.set_serial(std::max(after_.serial(), before_.serial() + 1));
    const auto earlier = WithSameName(entry_.before, next_);
    if (earlier.empty()) return;
    next_.set_previous_id(earlier.back()->id());
    if (earlier.back()->version_index() != next_.version_index())
      PassOnReschedules(*earlier.back(), next_);
  }

  void Finish(jobs::ClientStatus status) {
    next_.set_status(status);
    next_.set_healthy(false);
    next_.set_finish_unix_ms(entry_.unix_ms);
  }

  void Stop(jobs::StopReason reason, bool no_delay = false) {
    if (next_.stop() != jobs::STOP_REASON_NONE) return;
    next_.set_stop(reason);
    next_.set_no_shutdown_delay(no_delay);
    next_.set_order_index(entry_.index);
    // The same command may have released the allocation before stopping it.
    if (before_.held() && (after_.held() || !IsUnfinished(after_)))
      Finish(jobs::CLIENT_STATUS_COMPLETE);
  }

  void OnLost() {
    if (ShouldRun(next_)) next_.set_stop(jobs::STOP_REASON_LOST);
    Finish(jobs::CLIENT_STATUS_LOST);
    if (group_.stop_on_client_after_ns() == 0 ||
        (before_.held() && after_.fence_ns() == 0))
      return;
    for (const jobs::Task& task : group_.tasks()) {
      const int64_t running_ns =
          group_.stop_on_client_after_ns() + task.kill_timeout_ns();
      next_.set_fence_ns(std::max(
          next_.fence_ns(), running_ns * 9 / 8 + Seconds(1).nanoseconds()));
    }
  }

  void OnUpdateInPlace() {
    next_.set_version_index(entry_.after.FindCurrent(after_.job_id())->index());
    next_.set_deployment_id(DeploymentToJoin(entry_, after_));
    next_.set_order_index(entry_.index);
    PredictServiceNames(group_, next_);
    // The attempts so far count under both versions.
    next_.clear_other_reschedules();
    PassOnReschedules(before_, next_);
    for (jobs::Reschedule& event : *next_.mutable_reschedules())
      event.set_version_index(next_.version_index());
    const bool healthy =
        !next_.deployment_id().empty() && before_.healthy() &&
        (!IsManual() || before_.verdict() == jobs::VERDICT_HEALTHY);
    SetVerdict(healthy ? jobs::VERDICT_HEALTHY : jobs::VERDICT_NONE);
  }

  void OnReport(const jobs::Report& report) {
    const jobs::Host* host = entry_.before.FindHost(before_.host_id());
    if (host == nullptr || report.revision() >> 32 != host->start_count() ||
        report.revision() <= next_.report_revision())
      return;
    const bool undecided =
        ShouldRun(next_) && next_.verdict() == jobs::VERDICT_NONE &&
        IsInProgress(entry_.before.FindDeployment(next_.deployment_id()));
    if (report.status() > jobs::CLIENT_STATUS_RUNNING) {
      if (!IsUnfinished(next_) && next_.status() != jobs::CLIENT_STATUS_LOST)
        return;
      if (IsUnfinished(next_)) Finish(report.status());
      if (undecided && report.status() == jobs::CLIENT_STATUS_FAILED)
        SetVerdict(jobs::VERDICT_UNHEALTHY);
      if (report.succeeded() && IsBatch()) next_.set_succeeded(true);
      next_.set_fence_ns(0);
      *next_.mutable_tasks() = report.tasks();
      return next_.set_report_revision(report.revision());
    }
    if (!IsUnfinished(next_)) return;
    const bool overdue =
        !report.healthy() && report.overdue_version() == next_.version_index();
    if (overdue && ShouldRun(next_) &&
        before_.cause() == jobs::CAUSE_REBALANCE &&
        next_.deployment_id().empty()) {
      *next_.add_reschedules() = RescheduleAfter(entry_, before_);
      next_.mutable_reschedules()->rbegin()->set_of_move(true);
      return Stop(jobs::STOP_REASON_REBALANCED);
    }
    if (undecided && !IsManual() && (overdue || report.healthy()))
      SetVerdict(overdue ? jobs::VERDICT_UNHEALTHY : jobs::VERDICT_HEALTHY);
    next_.set_status(report.status());
    next_.set_healthy(report.healthy());
    next_.set_report_revision(report.revision());
    *next_.mutable_tasks() = report.tasks();
    *next_.mutable_checks() = report.checks();
  }

  const JobEntry& entry_;
  const jobs::Allocation& before_;
  const jobs::Allocation& after_;
  const jobs::Group& group_;
  jobs::Allocation next_;
};

void PredictSuccession(const JobEntry& entry, const jobs::Placement& placement,
                       const jobs::Group& group, jobs::Allocation& one) {
  constexpr int kKeptBeyondAttempts = 6;
  const auto earlier = WithSameName(entry.before, one);
  if (earlier.empty()) return;
  one.set_previous_id(earlier.back()->id());
  PassOnReschedules(*earlier.back(), one);
  if (placement.cause() != jobs::CAUSE_RESCHEDULE) return;
  auto& events = *one.mutable_reschedules();
  events.Add(RescheduleAfter(entry, *earlier.back()));
  events.rbegin()->set_delay_ns(placement.delay_ns());
  const int kept =
      kKeptBeyondAttempts + static_cast<int>(group.reschedule().attempts());
  events.DeleteSubrange(0, std::max(0, events.size() - kept));
}

jobs::Allocation PredictNewAllocation(const JobEntry& entry,
                                      const jobs::Plan& plan,
                                      const jobs::Placement& placement,
                                      const jobs::Allocation& after) {
  const jobs::Job& job = entry.before.FindCurrent(plan.job_id())->job();
  const jobs::Group& group = entry.after.GroupOf(after);
  jobs::Allocation one;
  MarkCreated(entry, one);
  one.set_id(placement.id());
  one.set_serial(after.serial());
  one.set_order_index(entry.index);
  one.set_evaluation_id(plan.evaluation_id());
  one.set_job_id(job.id());
  // JobRules checks that any other version is the fallback.
  one.set_version_index(
      placement.falls_back()
          ? std::min(after.version_index(), plan.version_index() - 1)
          : plan.version_index());
  one.set_group(job.groups(static_cast<int>(placement.group())).name());
  one.set_slot(placement.slot());
  one.set_canary(placement.canary());
  if (placement.has_scores()) *one.mutable_scores() = placement.scores();
  one.set_cause(placement.cause());
  one.set_host_id(placement.host_id());
  if (jobs::IsOnEveryHost(job.type()))
    one.set_host_seat(entry.before.FindHost(one.host_id())->create_index());
  one.set_deployment_id(DeploymentToJoin(entry, after));
  jobs::Resources& sum = *one.mutable_resources();
  sum.set_disk_mb(group.disk_mb());
  for (const jobs::Task& task : group.tasks()) {
    sum.set_cpu_mhz(sum.cpu_mhz() + task.cpu_mhz());
    sum.set_memory_mb(sum.memory_mb() + task.memory_mb());
  }
  *one.mutable_ports() = group.ports();
  for (int i = 0; i < std::min(one.ports_size(), placement.ports_size()); ++i)
    one.mutable_ports(i)->set_number(placement.ports(i));
  PredictServiceNames(group, one);
  PredictSuccession(entry, placement, group, one);
  *one.mutable_awaited() = placement.victims();
  for (const std::string& id : placement.victims()) {
    const jobs::Allocation* victim = entry.after.FindAllocation(id);
    if (victim != nullptr && victim->preempted_by() == one.id())
      one.add_victims(id);
  }
  one.set_held(MustBeHeld(entry.after, one));
  return one;
}

// Ignores the reschedules of deleted versions, which may be dropped at any
// time.
std::string AllocationDifferences(const JobEntry& entry,
                                  const jobs::Allocation& expected,
                                  const jobs::Allocation& actual) {
  if (expected.other_reschedules_size() == actual.other_reschedules_size())
    return FieldDifferences(expected, actual);
  const auto pruned = [&entry](jobs::Allocation one) {
    for (int i = one.other_reschedules_size() - 1; i >= 0; --i) {
      if (entry.after.FindVersion(one.other_reschedules(i).version_index()) ==
          nullptr)
        one.mutable_other_reschedules()->DeleteSubrange(i, 1);
    }
    return one;
  };
  return FieldDifferences(pruned(expected), pruned(actual));
}

std::string CheckOneAllocation(const JobEntry& entry,
                               const jobs::Allocation& after) {
  if (const jobs::Allocation* before = entry.before.FindAllocation(after.id()))
    return AllocationDifferences(
        entry, AllocationPredictor(entry, *before, after).Predict(), after);
  for (const jobs::Plan& plan : entry.command.plans().plans()) {
    for (const jobs::Placement& placement : plan.placements()) {
      if (placement.id() != after.id() || !PlanApplies(entry, plan)) continue;
      if (!AcceptsGroup(entry.after.VersionOf(after).job(),
                        entry.after.GroupOf(after),
                        *entry.before.FindHost(after.host_id())))
        return "its node no longer accepts it";
      return AllocationDifferences(
          entry, PredictNewAllocation(entry, plan, placement, after), after);
    }
  }
  return "no valid plan has placed it";
}

// Returns the IDs of the allocations that the command may have to change.
// JobRules finds those that should have been lost or released.
std::set<absl::string_view> AllocationsNamedBy(const JobEntry& entry) {
  const jobs::Command& command = entry.command;
  std::set<absl::string_view> ids = {command.allocation_stop().id()};
  const auto add = [&ids](const auto& more) {
    ids.insert(more.begin(), more.end());
  };
  add(command.expiries().fences());
  add(command.deployment_change().verdicts().healthy());
  add(command.deployment_change().verdicts().unhealthy());
  for (const jobs::Report& report : command.reports().reports())
    ids.insert(report.id());
  for (const jobs::Plan& plan : command.plans().plans()) {
    add(plan.updates());
    add(plan.adoptions());
    for (const std::string& id : plan.adoptions()) {
      if (const jobs::Allocation* one = entry.after.FindAllocation(id))
        ids.insert(one->previous_id());
    }
    for (const jobs::Stop& stop : plan.stops()) ids.insert(stop.id());
    for (const jobs::Placement& placement : plan.placements()) {
      ids.insert(placement.previous_id());
      add(placement.victims());
    }
  }
  return ids;
}

}  // namespace

std::string CheckAllocationChanges(const JobEntry& entry) {
  const std::set<absl::string_view> named = AllocationsNamedBy(entry);
  for (const auto& [id, after] : entry.after.allocations()) {
    if (after.modify_index() != entry.index && !named.contains(id)) continue;
    const std::string error = CheckOneAllocation(entry, after);
    if (!error.empty())
      return absl::StrCat(AllocationLabel(after), ": ", error);
  }
  return "";
}

}  // namespace jaco::sim
