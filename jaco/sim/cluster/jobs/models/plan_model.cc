#include "jaco/sim/cluster/jobs/models/plan_model.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"
#include "jaco/sim/cluster/jobs/models/unplaced_model.h"

namespace jaco::sim {
namespace {

// Checks one plan. A plan that is cut short may lack any action.
class PlanChecker {
 public:
  PlanChecker(const jobs::JobTables& tables, const PlacementModel& nodes,
              const jobs::Plan& plan, std::optional<int64_t> unix_ms)
      : tables_(tables),
        nodes_(nodes),
        plan_(plan),
        unix_ms_(unix_ms),
        version_(tables.FindCurrent(plan.job_id())),
        evaluation_(tables.FindEvaluation(plan.evaluation_id())) {}

  // `reservations` is the same object as `nodes`. It may be null if the plan
  // has no placements.
  std::string Check(PlacementModel* reservations) {
    const bool runs = version_ != nullptr && !version_->stop() &&
                      !jobs::IsParent(version_->job());
    for (const jobs::Allocation* one : tables_.AllocationsOf(plan_.job_id())) {
      if (ShouldRun(*one) &&
          (!runs ||
           jobs::FindGroup(version_->job(), one->group()) == nullptr)) {
        ExpectStop(*one, jobs::STOP_REASON_NOT_NEEDED);
      }
    }
    for (int i = 0; runs && i < version_->job().groups_size(); ++i)
      CheckGroup(i, reservations);
    if (predictable_ && !plan_.more() && evaluation_ != nullptr &&
        plan_.wait_until_unix_ms() != 0 && !waits_) {
      Fail(plan_.job_id(), " waits for a time at which no reschedule is due");
    }
    return error_;
  }

 private:
  template <typename... Words>
  void Fail(const Words&... words) {
    if (error_.empty()) error_ = absl::StrCat(words...);
  }

  std::string Label(const GroupSlot& slot) const {
    return absl::StrCat(
        slot.canary ? "the canary " : "",
        jobs::NameOf(plan_.job_id(), group_->name(), slot.index),
        slot.history.empty() ? "" : " (after " + slot.newest()->id() + ")");
  }

  void ExpectStop(const jobs::Allocation& one, jobs::StopReason expected) {
    jobs::StopReason actual = jobs::STOP_REASON_NONE;
    for (const jobs::Stop& stop : plan_.stops()) {
      if (stop.id() == one.id()) actual = stop.reason();
    }
    if (actual == expected ||
        (actual == jobs::STOP_REASON_NONE && plan_.more()))
      return;
    Fail(AllocationLabel(one), " should have ", jobs::StopReason_Name(expected),
         " but has ", jobs::StopReason_Name(actual));
  }

  void ExpectAction(const jobs::Allocation& one, bool expected, bool actual,
                    absl::string_view action) {
    if (actual && !expected)
      Fail(AllocationLabel(one), " must not be ", action);
    if (expected && !actual && !plan_.more())
      Fail(AllocationLabel(one), " should be ", action);
  }

  void CheckGroup(int position, PlacementModel* reservations) {
    group_ = &version_->job().groups(position);
    const jobs::Deployment* deployment = tables_.FindDeployment(*version_);
    stage_ = deployment == nullptr
                 ? nullptr
                 : jobs::FindGroup(*deployment, group_->name());
    active_ =
        stage_ != nullptr && IsInProgress(deployment) ? deployment : nullptr;
    slots_ =
        PredictSlots(tables_, *version_, *group_,
                     evaluation_ != nullptr && evaluation_->force_reschedule());
    filled_.clear();
    CheckCrowding();
    for (const jobs::Placement& placement : plan_.placements()) {
      if (static_cast<int>(placement.group()) != position) continue;
      const auto slot = absl::c_find_if(slots_, [&](const GroupSlot& one) {
        return one.index == placement.slot() &&
               one.canary == placement.canary() &&
               (!jobs::IsOnEveryHost(version_->job().type()) ||
                (one.only != nullptr && one.only->id() == placement.host_id()));
      });
      if (slot == slots_.end() || !filled_.insert(&*slot).second) {
        return Fail(
            jobs::NameOf(plan_.job_id(), group_->name(), placement.slot()),
            " gets an allocation too many");
      }
      if (predictable_) CheckPlacement(*slot, placement);
      const jobs::Job& job = slot->version->job();
      JACO_CHECK(reservations != nullptr);
      reservations->Add(job, *jobs::FindGroup(job, group_->name()), placement);
    }
    if (!predictable_) return;
    for (const GroupSlot& slot : slots_) CheckExisting(slot);
    CheckPace();
  }

  // If running allocations exceed a distinct_* limit, the scheduler is free to
  // choose which of them move. Those that stay must obey the limit.
  void CheckCrowding() {
    const std::vector<DistinctLimit> limits =
        DistinctLimitsOf(version_->job(), *group_);
    for (const DistinctLimit& limit : limits) {
      std::map<absl::string_view, int> kept;
      for (const GroupSlot& slot : slots_) {
        if (slot.need != GroupSlot::kUpdateInPlace &&
            (slot.need != GroupSlot::kKeep || !group_->rebalance()))
          continue;
        const jobs::Host& host = *tables_.FindHost(slot.newest()->host_id());
        if (nodes_.IsCrowded(version_->job(), *group_, host))
          predictable_ = false;
        if (absl::c_linear_search(plan_.updates(), slot.newest()->id()) &&
            ++kept[NodeProperty(limit.attribute, host)] > limit.limit) {
          Fail(AllocationLabel(*slot.newest()),
               " is updated in place against distinct_hosts or "
               "distinct_property");
        }
      }
    }
  }

  static int64_t DueMs(const GroupSlot& slot) {
    return slot.newest()->finish_unix_ms() + slot.delay.milliseconds();
  }

  // Requires the leader's time. A failure that lies far in the future was
  // stamped by a wrong clock, and is not waited for.
  bool IsDue(const GroupSlot& slot) const {
    constexpr int64_t kSkewMs = 5'000;
    return DueMs(slot) <=
               std::max(*unix_ms_, evaluation_->wait_until_unix_ms()) ||
           slot.newest()->finish_unix_ms() >
               *unix_ms_ + slot.delay.milliseconds() + kSkewMs;
  }

  void CheckPlacement(const GroupSlot& slot, const jobs::Placement& placement) {
    const bool moves = slot.need == GroupSlot::kKeep &&
                       placement.cause() == jobs::CAUSE_REBALANCE;
    if (!moves &&
        (slot.need != GroupSlot::kPlace || slot.cause != placement.cause())) {
      return Fail(Label(slot), " must not be placed for ",
                  jobs::Cause_Name(placement.cause()));
    }
    if (placement.falls_back() != (slot.version != version_))
      Fail(Label(slot), " should run version ", slot.version->number());
    if (placement.delay_ns() != slot.delay.nanoseconds()) {
      Fail(Label(slot), " should have a reschedule delay of ",
           slot.delay.milliseconds(), " ms, not ",
           Nanoseconds(placement.delay_ns()).milliseconds());
    }
    if (slot.cause == jobs::CAUSE_RESCHEDULE && !IsDue(slot)) {
      Fail(Label(slot), " is rescheduled ", DueMs(slot) - *unix_ms_,
           " ms early");
    }
    const std::string error = nodes_.Check(slot, group_->name(), placement);
    if (!error.empty())
      Fail(Label(slot), " is placed on ",
           tables_.FindHost(placement.host_id())->facts().name(), ", ", error);
  }

  void CheckExisting(const GroupSlot& slot) {
    if (slot.history.empty()) return;
    const jobs::Allocation& one = *slot.newest();
    const bool promoted = slot.canary && stage_ != nullptr &&
                          stage_->promoted() && ShouldRun(one) && !one.held() &&
                          one.version_index() == version_->index() &&
                          one.verdict() == jobs::VERDICT_HEALTHY &&
                          slot.index < group_->count();
    ExpectAction(one, promoted,
                 absl::c_linear_search(plan_.adoptions(), one.id()),
                 "promoted");
    ExpectAction(one, slot.need == GroupSlot::kUpdateInPlace,
                 absl::c_linear_search(plan_.updates(), one.id()),
                 "updated in place");
    jobs::StopReason stop = promoted ? jobs::STOP_REASON_NONE : slot.stop;
    if (slot.cause == jobs::CAUSE_MIGRATION && !filled_.contains(&slot) &&
        tables_.FindHost(one.host_id())->drain().forced()) {
      stop = jobs::STOP_REASON_MIGRATION;
    }
    ExpectStop(one, stop);
  }

  bool IsCurrent(const GroupSlot& slot) const {
    return !slot.history.empty() &&
           slot.newest()->version_index() == version_->index();
  }

  // Returns true if the slot counts against max_parallel from the start.
  bool IsUnavailable(const GroupSlot& slot) const {
    if (slot.need == GroupSlot::kNothing || slot.need == GroupSlot::kGivenUp)
      return false;
    if (slot.need == GroupSlot::kPlace && !slot.paced)
      return slot.cause != jobs::CAUSE_MISSING || filled_.contains(&slot);
    const jobs::Allocation& one = *slot.newest();
    if (slot.paced) return IsCurrent(slot) && !one.healthy();
    if (slot.need == GroupSlot::kOutdated &&
        one.cause() != jobs::CAUSE_MIGRATION)
      return false;
    return !one.healthy() ||
           (active_ != nullptr && one.deployment_id() == active_->id() &&
            one.verdict() != jobs::VERDICT_HEALTHY);
  }

  bool MigratesUnhealthy(const GroupSlot& slot) const {
    return slot.need == GroupSlot::kPlace && slot.paced &&
           slot.cause == jobs::CAUSE_MIGRATION && IsUnavailable(slot);
  }

  void CheckPace() {
    uint32_t unhealthy_to_migrate = 0;
    uint32_t unavailable = 0;
    uint32_t given_up = 0;
    bool has_unhealthy = false;
    for (const GroupSlot& slot : slots_) {
      if (IsUnavailable(slot)) ++unavailable;
      if (MigratesUnhealthy(slot)) ++unhealthy_to_migrate;
      if (!IsCurrent(slot) || slot.need == GroupSlot::kNothing) continue;
      if (slot.need == GroupSlot::kGivenUp && !slot.canary) ++given_up;
      if (slot.need == GroupSlot::kPlace && slot.cause == jobs::CAUSE_MISSING)
        continue;
      has_unhealthy |= active_ != nullptr &&
                       slot.newest()->verdict() == jobs::VERDICT_UNHEALTHY;
    }
    std::vector<const GroupSlot*> unplaced;
    for (const GroupSlot& slot : slots_) {
      const bool filled = filled_.contains(&slot);
      if (slot.need == GroupSlot::kKeep && filled &&
          (unavailable > 0 || active_ != nullptr ||
           HeldBack(tables_, *version_, group_->name()) != nullptr))
        Fail(Label(slot),
             " is rebalanced while its group is unhealthy or being deployed");
      if (slot.need != GroupSlot::kPlace) continue;
      if (slot.paced) {
        const bool updates = slot.cause == jobs::CAUSE_UPDATE;
        const uint32_t limit =
            (updates ? group_->update() : group_->migrate()).max_parallel();
        const uint32_t busy =
            unavailable - (MigratesUnhealthy(slot) ? unhealthy_to_migrate : 0) +
            (!IsCurrent(slot) && slot.version == version_ ? given_up : 0);
        if ((updates && has_unhealthy) || (limit != 0 && busy >= limit)) {
          if (filled)
            Fail(Label(slot), " is replaced while ", busy,
                 " allocations are not healthy; max_parallel is ", limit);
          continue;
        }
        if (filled && !IsUnavailable(slot)) ++unavailable;
        if (filled && MigratesUnhealthy(slot)) --unhealthy_to_migrate;
      }
      if (!filled && IsBlocked(slot)) unplaced.push_back(&slot);
    }
    CheckUnplaced(unplaced);
  }

  // Checks a slot that the plan leaves empty. Returns true if it waits for
  // capacity.
  bool IsBlocked(const GroupSlot& slot) {
    if (plan_.more()) return false;
    const int64_t until_ms = plan_.wait_until_unix_ms();
    const bool covered =
        !slot.history.empty() && until_ms != 0 && until_ms <= DueMs(slot);
    if (slot.cause == jobs::CAUSE_RESCHEDULE &&
        (unix_ms_.has_value() ? !IsDue(slot) : covered)) {
      if (!covered)
        Fail(Label(slot),
             " gets no evaluation at the end of its reschedule delay");
      waits_ |= until_ms == DueMs(slot);
      return false;
    }
    if (const jobs::Host* host = nodes_.FindNode(slot, group_->name())) {
      Fail(Label(slot), " is not placed for ", jobs::Cause_Name(slot.cause),
           ", although it fits on ", host->facts().name());
    }
    return true;
  }

  void CheckUnplaced(const std::vector<const GroupSlot*>& blocked) {
    if (plan_.more() || !unix_ms_.has_value()) return;
    jobs::Unplaced actual;
    for (const jobs::Unplaced& one : plan_.unplaced()) {
      if (one.group() == group_->name()) actual = one;
    }
    const size_t expected =
        blocked.size() +
        (RunsNowhere(tables_, version_->job(), *group_, slots_) ? 1 : 0);
    if (actual.count() != expected)
      return Fail(plan_.job_id(), " reports ", actual.count(),
                  " unplaced allocations of ", group_->name(), " but has ",
                  expected);
    if (expected == 0) return;
    // The reasons describe only one version.
    const GroupSlot* last = nullptr;
    for (const GroupSlot* slot : blocked) {
      if (last != nullptr && last->version != slot->version) return;
      last = slot;
    }
    const std::string error = CheckUnplacedReasons(
        tables_, nodes_, (last == nullptr ? version_ : last->version)->job(),
        actual);
    if (!error.empty())
      Fail(plan_.job_id(), " gives the wrong reasons for not placing ",
           group_->name(), ": ", error);
  }

  const jobs::JobTables& tables_;
  const PlacementModel& nodes_;
  const jobs::Plan& plan_;
  const std::optional<int64_t> unix_ms_;
  const jobs::JobVersion* const version_;
  const jobs::Evaluation* const evaluation_;
  std::string error_;
  bool predictable_ = true;
  bool waits_ = false;  // True if a reschedule is due at the plan's wait time.

  // The group that is being checked.
  const jobs::Group* group_ = nullptr;
  const jobs::GroupDeployment* stage_ = nullptr;
  const jobs::Deployment* active_ = nullptr;
  std::vector<GroupSlot> slots_;
  std::set<const GroupSlot*> filled_;
};

// Checks that no pending evaluation overtakes one with a higher priority, or an
// older one with the same priority.
std::string CheckPlanOrder(const jobs::JobTables& tables,
                           const jobs::Plans& plans) {
  const auto is_due = [](const jobs::Evaluation& one) {
    return one.status() == jobs::EVALUATION_STATUS_PENDING &&
           one.wait_until_unix_ms() == 0;
  };
  std::set<absl::string_view> planned;
  for (const jobs::Plan& plan : plans.plans()) {
    const jobs::Evaluation* own = tables.FindEvaluation(plan.evaluation_id());
    if (own == nullptr) continue;
    for (const auto& [id, other] : tables.evaluations()) {
      if (is_due(*own) && is_due(other) && !planned.contains(other.job_id()) &&
          std::pair(other.priority(), own->create_index()) >
              std::pair(own->priority(), other.create_index()))
        return absl::StrCat(plan.job_id(),
                            " is scheduled before the more urgent evaluation ",
                            id, " of ", other.job_id());
    }
    if (!planned.insert(plan.job_id()).second)
      return plan.job_id() + " has two plans in one batch";
  }
  return "";
}

}  // namespace

std::string CheckPlans(const jobs::JobTables& tables, const jobs::Plans& plans,
                       int64_t unix_ms) {
  if (std::string error = CheckPlanOrder(tables, plans); !error.empty())
    return error;
  PlacementModel nodes(tables);
  for (const jobs::Plan& plan : plans.plans()) {
    if (tables.FindEvaluation(plan.evaluation_id()) == nullptr) continue;
    std::string error = PlanChecker(tables, nodes, plan, unix_ms).Check(&nodes);
    if (!error.empty()) return error;
  }
  return "";
}

std::string FindUnscheduledWork(const jobs::JobTables& tables,
                                const PlacementModel& nodes,
                                const std::string& job_id) {
  if (tables.FindCurrent(job_id)->job().type() == jobs::JOB_TYPE_SYSBATCH &&
      PredictJobStatus(tables, job_id) == jobs::JobStatus::kDead)
    return "";
  jobs::Plan nothing;
  nothing.set_job_id(job_id);
  for (const auto& [key, open] : tables.IndexOfJob(job_id).open) {
    if (open->status() == jobs::EVALUATION_STATUS_BLOCKED) continue;
    if (open->wait_until_unix_ms() == 0) return "";
    nothing.set_wait_until_unix_ms(open->wait_until_unix_ms());
  }
  return PlanChecker(tables, nodes, nothing, std::nullopt).Check(nullptr);
}

}  // namespace jaco::sim
