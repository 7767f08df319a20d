#include "jaco/jobs/scheduler/group_scheduler.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "jaco/jobs/facts.h"
#include "jaco/jobs/scheduler/reschedule.h"

namespace jaco::jobs {
namespace {

// A slot that needs a new allocation.
struct Vacancy {
  uint32_t slot = 0;
  Cause cause = CAUSE_MISSING;
  GroupIndex::Entry previous = {};  // the slot's newest, if it has any
  Duration delay = {};
};

// Clients would miss such an allocation, so few of them go at a time.
bool Serves(const Allocation& allocation) {
  if (allocation.status() != CLIENT_STATUS_RUNNING) return false;
  return allocation.healthy() ||
         std::all_of(
             allocation.tasks().begin(), allocation.tasks().end(),
             [](const TaskState& task) { return task.restarts() == 0; });
}

bool IsForced(const Host& host) { return host.drain().forced(); }

// Judges each slot first, and then fills the vacancies.
class GroupScheduler {
 public:
  GroupScheduler(const JobVersion& version, int position, Occupancy* of_job,
                 Draft& draft)
      : version_(version),
        position_(position),
        group_(version.job().groups(position)),
        is_service_(version.job().type() == JOB_TYPE_SERVICE),
        draft_(draft),
        tables_(draft.round->tables()),
        placer_(draft.round, version.job(), group_, of_job) {}

  GroupForecast Run() {
    JudgeSlots();
    for (const Vacancy& vacancy : urgent_) {
      // A slot without a host must not hold the others up for ever, unless this
      // version has failed there.
      if (Fill(vacancy) || vacancy.cause != CAUSE_MISSING) ++unsteady_;
    }
    for (const Vacancy& vacancy : paced_) {
      if (IsItsTurn(vacancy) && Fill(vacancy)) ++unsteady_;
    }
    if (unplaced_ > 0) {
      Unplaced unplaced = placer_.Reasons();
      unplaced.set_count(unplaced_);
      draft_.AddUnplaced(std::move(unplaced));
    }
    return counts_;
  }

 private:
  void JudgeSlots() {
    uint32_t next = 0;
    const GroupIndex::Slots& slots =
        tables_.IndexOfGroup(version_.job().id(), group_.name()).slots;
    draft_.round->CountEffort(slots.size());
    for (auto it = slots.begin(); it != slots.end();) {
      const uint32_t slot = it->first.first;
      GroupIndex::Entry newest;
      bool done = false;
      for (; it != slots.end() && it->first.first == slot; ++it) {
        newest = it->second;
        done |= newest.allocation->succeeded() && IsCurrent(*newest.allocation);
      }
      for (; next < std::min(slot, group_.count()); ++next) Lacks({next});
      next = slot + 1;
      Judge(slot, newest, done);
    }
    for (; next < group_.count(); ++next) Lacks({next});
  }

  bool IsCurrent(const Allocation& allocation) const {
    return allocation.version_index() == version_.index();
  }

  void Judge(uint32_t slot, const GroupIndex::Entry& newest, bool done) {
    const Allocation& allocation = *newest.allocation;
    const bool wanted = slot < group_.count() && !done;
    const bool of_this_job =
        allocation.version_index() >= version_.job_create_index();
    if (IsLive(allocation)) {
      if (wanted && of_this_job) return JudgeLive(newest);
      draft_.Stop(allocation, STOP_REASON_NOT_NEEDED);
      ++counts_.stop;
    }
    if (done) ++counts_.ignore;
    if (!wanted) return;
    if (allocation.status() == CLIENT_STATUS_FAILED && IsCurrent(allocation) &&
        allocation.stop() == STOP_REASON_NONE) {
      return JudgeFailed(newest);
    }
    Lacks({slot, CAUSE_MISSING, newest});
  }

  void Lacks(const Vacancy& vacancy) {
    ++counts_.place;
    urgent_.push_back(vacancy);
  }

  // A batch job may finish on a host that drains, until the deadline.
  void JudgeLive(const GroupIndex::Entry& entry) {
    const Allocation& allocation = *entry.allocation;
    const Host& host = *entry.host->host;
    if (host.has_drain() && (is_service_ || IsForced(host))) {
      ++counts_.migrate;
      return Replace(entry, CAUSE_MIGRATION);
    }
    if (IsCurrent(allocation)) {
      ++counts_.ignore;
    } else if (Differs(allocation) || !placer_.MayStay(*entry.host)) {
      ++counts_.destructive;
      return Replace(entry, CAUSE_UPDATE);
    } else {
      ++counts_.in_place;
      if (draft_.HasRoom()) {
        draft_.plan.add_updates(allocation.id());
        draft_.round->CountChanges(1);
      }
    }
    if (!allocation.healthy()) ++unsteady_;
  }

  bool Differs(const Allocation& allocation) {
    const auto [known, added] =
        differs_.try_emplace(allocation.version_index());
    if (added) {
      known->second = NeedsReplacing(tables_.VersionOf(allocation).job(),
                                     version_.job(), group_.name());
    }
    return known->second;
  }

  void Replace(const GroupIndex::Entry& entry, Cause cause) {
    const bool waits = is_service_ && draft_.paced &&
                       Serves(*entry.allocation) &&
                       !IsForced(*entry.host->host);
    // A new allocation that has to move again is still on trial.
    if (waits && IsCurrent(*entry.allocation) && !entry.allocation->healthy()) {
      ++unsteady_;
    }
    (waits ? paced_ : urgent_)
        .push_back({entry.allocation->slot(), cause, entry});
  }

  void JudgeFailed(const GroupIndex::Entry& entry) {
    const Allocation& failed = *entry.allocation;
    const std::optional<Duration> delay =
        draft_.occasion.force_reschedule
            ? Duration()
            : RescheduleDelay(group_.reschedule(), failed);
    if (!delay.has_value()) {
      ++given_up_;
      ++counts_.ignore;
      return;
    }
    const int64_t due = failed.finish_unix_ms() + delay->milliseconds();
    const int64_t left_ms = due - draft_.occasion.now_unix_ms;
    // Much more is left when the failure was dated by a clock that was ahead.
    constexpr int64_t kUsualSkewMs = 5'000;
    if (left_ms <= 0 || left_ms > 2 * delay->milliseconds() + kUsualSkewMs ||
        due <= draft_.occasion.waited_until_unix_ms) {
      return Lacks({failed.slot(), CAUSE_RESCHEDULE, entry, *delay});
    }
    ++unsteady_;
    ++counts_.ignore;
    const int64_t earliest = draft_.plan.wait_until_unix_ms();
    if (earliest == 0 || due < earliest)
      draft_.plan.set_wait_until_unix_ms(due);
  }

  // A version that has failed for good does not spread, by a drain neither.
  bool IsItsTurn(const Vacancy& vacancy) const {
    const bool updates = vacancy.cause == CAUSE_UPDATE;
    const uint32_t max =
        (updates ? group_.update() : group_.migrate()).max_parallel();
    const bool spreads = !IsCurrent(*vacancy.previous.allocation);
    return max == 0 || unsteady_ + (spreads ? given_up_ : 0) < max;
  }

  // An allocation that runs is stopped only for a successor, or by a deadline.
  bool Fill(const Vacancy& vacancy) {
    if (!draft_.HasRoom()) return false;
    const Allocation* previous = vacancy.previous.allocation;
    std::vector<const Allocation*> namesakes;
    if (previous != nullptr) {
      namesakes = tables_.AllocationsIn(previous->job_id(), group_.name(),
                                        vacancy.slot);
    }
    Placer::Wish wish{.namesakes = namesakes};
    if (vacancy.cause == CAUSE_UPDATE) wish.preferred = vacancy.previous.host;
    if (vacancy.cause == CAUSE_RESCHEDULE) wish.avoided = vacancy.previous.host;
    const std::optional<Placer::Choice> choice = placer_.Place(wish);
    if (choice.has_value()) {
      Add(vacancy, *choice);
      return true;
    }
    ++unplaced_;
    if (vacancy.cause == CAUSE_MIGRATION &&
        IsForced(*vacancy.previous.host->host)) {
      draft_.Stop(*previous, STOP_REASON_MIGRATION);
    }
    return false;
  }

  void Add(const Vacancy& vacancy, const Placer::Choice& choice) {
    Placement& placement = *draft_.plan.add_placements();
    placement.set_id(draft_.round->NewId());
    placement.set_group(static_cast<uint32_t>(position_));
    placement.set_slot(vacancy.slot);
    placement.set_host_id(choice.host->host->id());
    placement.mutable_ports()->Add(choice.ports.begin(), choice.ports.end());
    placement.set_cause(vacancy.cause);
    placement.set_delay_ns(vacancy.delay.nanoseconds());
    draft_.round->CountChanges(1);
    if (vacancy.previous.allocation == nullptr) return;
    placement.set_previous_id(vacancy.previous.allocation->id());
    draft_.round->CountChanges(1);
  }

  const JobVersion& version_;
  const int position_;
  const Group& group_;
  const bool is_service_;
  Draft& draft_;
  const JobTables& tables_;
  Placer placer_;
  std::map<uint64_t, bool> differs_;  // by version
  std::vector<Vacancy> urgent_, paced_;
  uint32_t unsteady_ = 0;  // slots that are on their way to being healthy
  uint32_t given_up_ = 0;  // slots whose reschedule policy is used up
  uint32_t unplaced_ = 0;
  GroupForecast counts_;
};

}  // namespace

bool Draft::HasRoom() {
  if (round->IsFull()) plan.set_more(true);
  return !plan.more();
}

void Draft::Stop(const Allocation& allocation, StopReason reason) {
  if (!HasRoom()) return;
  jobs::Stop& stop = *plan.add_stops();
  stop.set_id(allocation.id());
  stop.set_reason(reason);
  round->CountChanges(1);
}

// The reasons go into the log, and into every evaluation of the job.
void Draft::AddUnplaced(Unplaced unplaced) {
  constexpr size_t kDetailedBytesMax = 8 << 10;
  if (unplaced_bytes > kDetailedBytesMax) {
    for (auto* tallies :
         {unplaced.mutable_datacenters(), unplaced.mutable_constraints(),
          unplaced.mutable_exhausted()}) {
      if (tallies->size() > 1) tallies->DeleteSubrange(1, tallies->size() - 1);
    }
  }
  unplaced_bytes += unplaced.ByteSizeLong();
  *plan.add_unplaced() = std::move(unplaced);
}

GroupForecast ScheduleGroup(const JobVersion& version, int position,
                            Occupancy* of_job, Draft& draft) {
  return GroupScheduler(version, position, of_job, draft).Run();
}

}  // namespace jaco::jobs
