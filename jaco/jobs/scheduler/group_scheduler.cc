#include "jaco/jobs/scheduler/group_scheduler.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/scheduler/placement_hints.h"
#include "jaco/jobs/scheduler/reschedule.h"
#include "jaco/jobs/scheduler/system_deployment.h"
#include "jaco/jobs/scheduler/vacancy.h"
#include "jaco/jobs/state/rollout.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// Returns true if the allocation is probably serving clients. Only a few such
// allocations are replaced at a time.
bool Serves(const Allocation& allocation) {
  if (allocation.status() != CLIENT_STATUS_RUNNING) return false;
  return allocation.healthy() ||
         std::all_of(
             allocation.tasks().begin(), allocation.tasks().end(),
             [](const TaskState& task) { return task.restarts() == 0; });
}

bool IsForced(const Host& host) { return host.drain().forced(); }

// Plans one group in two steps: first decides what each slot needs, then places
// allocations for the vacancies.
class GroupScheduler {
 public:
  GroupScheduler(const JobVersion& version, int position, PlanBuilder& builder)
      : version_(version),
        position_(position),
        group_(version.job().groups(position)),
        type_(TypeOfGroup(version.job(), group_)),
        builder_(builder),
        tables_(builder.round->tables()),
        rollout_(tables_, version, group_.name()),
        placer_(builder.round, version.job(), group_, &builder.use) {}

  GroupDryRunResult Run() {
    if (AdoptCanaries()) return counts_;
    ReconcilePlacements();
    for (const Vacancy& vacancy : urgent_) {
      // A slot that cannot be placed does not count against max_parallel, or it
      // would block the other slots forever. The exception is a slot that is
      // vacant because this version failed in it.
      if (Fill(vacancy) || vacancy.cause != CAUSE_MISSING) ++unsteady_;
    }
    for (const Vacancy& vacancy : paced_) {
      if (!IsItsTurn(vacancy) || !Fill(vacancy)) continue;
      if (!vacancy.counted) ++unsteady_;
      if (vacancy.is_unhealthy_migration()) --unhealthy_to_migrate_;
    }
    if (unsteady_ == 0 && paced_.empty() && urgent_.empty()) Rebalance();
    if (!doubted_) {
      system_.PlaceCanaries([this](const Vacancy& vacancy) { Fill(vacancy); });
    }
    system_.ReportTotals(tables_, builder_.plan);
    if (unplaced_ > 0) {
      Unplaced unplaced = failed_placer_->Reasons();
      unplaced.set_count(unplaced_);
      builder_.AddUnplaced(std::move(unplaced));
    }
    return counts_;
  }

 private:
  const GroupIndex::Slots& Placements() const {
    return tables_.IndexOfGroup(version_.job().id(), group_.name()).slots;
  }

  bool IsCurrent(const Allocation& allocation) const {
    return allocation.version_index() == version_.index();
  }

  // Moves promoted canaries into their regular slots. Returns true if all other
  // changes must wait for the next plan, which will see the moved canaries.
  bool AdoptCanaries() {
    if (!rollout_.is_promoted() || !builder_.paced) return false;
    const int before = builder_.plan.adoptions_size();
    for (auto it = Placements().lower_bound({kCanaryKeyBase, 0});
         it != Placements().end(); ++it) {
      const Allocation& canary = *it->second.allocation;
      // The canary of a system job is in its slot already.
      const bool is_ready = canary.host_seat() != 0
                                ? canary.canary()
                                : canary.verdict() == VERDICT_HEALTHY &&
                                      canary.slot() < group_.count() &&
                                      !canary.held() && !canary.stands_in();
      if (IsLive(canary) && IsCurrent(canary) && is_ready &&
          builder_.HasRoom()) {
        builder_.plan.add_adoptions(canary.id());
        builder_.round->CountChanges(2);
      }
    }
    if (builder_.plan.adoptions_size() > before) builder_.plan.set_more(true);
    return builder_.plan.more();
  }

  // ---- Deciding what each slot needs.

  void ReconcilePlacements() {
    const uint32_t slots = IsOnEveryHost(type_) ? 0 : group_.count();
    uint32_t next = 0;
    builder_.round->CountEffort(Placements().size());
    const auto end = Placements().end();
    for (auto it = Placements().begin(); it != end;) {
      const PlacementKey key = it->first.first;
      GroupIndex::Entry newest;
      bool done = false;
      for (; it != end && it->first.first == key; ++it) {
        newest = it->second;
        done |= HasDoneWorkOf(*newest.allocation, version_);
      }
      for (; next < std::min<PlacementKey>(key, slots); ++next)
        Lacks({next, next});
      if (next == key) ++next;
      Reconcile({key, newest.allocation->slot(), CAUSE_MISSING, newest}, done);
    }
    for (; next < slots; ++next) Lacks({next, next});
    if (IsOnEveryHost(type_)) return ReconcileHosts();
    for (uint32_t slot = 0; slot < rollout_.canaries(); ++slot) {
      if (IsVacant(kCanaryKeyBase | slot)) Lacks({kCanaryKeyBase | slot, slot});
    }
  }

  bool IsVacant(PlacementKey key) const {
    const auto it = Placements().lower_bound({key, 0});
    return it == Placements().end() || it->first.first != key;
  }

  // Finds the vacancies of a job that runs on every node. Nodes that fail the
  // job's constraints are reported only if no node meets them.
  void ReconcileHosts() {
    bool admitted = false;
    for (const HostRank& rank : tables_.index().by_load) {
      if (!placer_.Admits(*rank.index)) continue;
      admitted = true;
      for (uint32_t slot = 0; slot < group_.count(); ++slot) {
        const PlacementKey key =
            HostPlacementKey(rank.index->host->create_index(), slot);
        if (IsVacant(key))
          Lacks({.key = key, .slot = slot, .host = rank.index});
      }
    }
    if (!admitted && group_.count() > 0 &&
        counts_.ignore + counts_.in_place == 0) {
      ++unplaced_;
    }
  }

  bool IsWanted(const Vacancy& key) const {
    const Allocation& newest = *key.previous.allocation;
    if (key.is_canary()) return key.slot < rollout_.canaries();
    if (key.slot >= group_.count()) return false;
    if (!IsOnEveryHost(type_)) return newest.host_seat() == 0;
    const Host* host = key.previous.host->host;
    return host != nullptr && host->create_index() == newest.host_seat() &&
           MayKeep(version_.job(), group_, *host);
  }

  // Returns true if the node can take an allocation now. Used for jobs that run
  // on every node.
  bool IsOpen(const HostIndex& host) const {
    return IsSchedulable(*host.host) && placer_.Unmet(*host.host).empty();
  }

  const JobVersion* VersionFor(const Vacancy& vacancy) const {
    if (vacancy.is_canary()) return &version_;
    const JobVersion* version =
        rollout_.VersionFor(vacancy.slot, vacancy.previous.allocation);
    return version != nullptr && IsDisplaced(*version) ? nullptr : version;
  }

  // Returns true if that version of the group would write to a volume beside
  // its new owner. It must then not wait for its turn to be replaced.
  bool IsDisplaced(const JobVersion& version) const {
    if (version.index() == version_.index() || rollout_.is_frozen())
      return false;
    const auto [known, added] = displaced_.try_emplace(version.index());
    if (added)
      known->second =
          HandsOverVolume(version.job(), version_.job(), group_.name());
    return known->second;
  }

  // Returns true if the slot, which must have had an allocation, would run the
  // fallback version although its work is done.
  bool FallbackRepeatsWork(const Vacancy& key) const {
    const JobVersion* version = VersionFor(key);
    if (version == nullptr || version == &version_) return false;
    const auto slot =
        tables_.AllocationsIn(version_.job().id(), group_.name(), key.key);
    return slot.back()->succeeded() ||
           std::ranges::any_of(slot, [version](const Allocation* one) {
             return HasDoneWorkOf(*one, *version);
           });
  }

  // Returns true until the replica that a canary stands in for has restarted
  // and is healthy, even if the job changes again meanwhile.
  bool MustStandIn(const GroupIndex::Entry& entry) {
    const Allocation& canary = *entry.allocation;
    if (!canary.stands_in() || !IsLive(canary) || IsDrained(*entry.host) ||
        IsOnEveryHost(type_) ||
        canary.version_index() < version_.job_create_index() ||
        canary.slot() >= group_.count() || canary.slot() < rollout_.canaries())
      return false;
    const auto slot =
        tables_.AllocationsIn(canary.job_id(), group_.name(), canary.slot());
    if (slot.empty()) return true;
    const Allocation& replica = *slot.back();
    if (!IsLive(replica)) return !HasDoneWorkOf(replica, version_);
    return !replica.healthy() ||
           (rollout_.active() != nullptr && Differs(replica));
  }

  // Returns true if an allocation that the current version does not want must
  // keep running until that version has its turn in this region.
  bool OutlastsFreeze(const Vacancy& key) const {
    const Allocation& allocation = *key.previous.allocation;
    return rollout_.is_frozen() && IsLive(allocation) && !key.is_canary() &&
           allocation.version_index() >= version_.job_create_index() &&
           !allocation.node_down() && !IsDrained(*key.previous.host);
  }

  // Returns true if the allocation is the only one that its slot may get.
  bool IsFinalAttempt(const GroupIndex::Entry& entry) const {
    return type_ == JOB_TYPE_BATCH && IsCurrent(*entry.allocation) &&
           (!IsLive(*entry.allocation) || IsDrained(*entry.host)) &&
           FindValue(version_.job().meta(), kAtMostOnceMeta) != nullptr;
  }

  void Reconcile(Vacancy key, bool done) {
    if (MustStandIn(key.previous)) return;
    const Allocation& allocation = *key.previous.allocation;
    if (IsFinalAttempt(key.previous)) {
      if (IsLive(allocation)) builder_.Stop(allocation, STOP_REASON_MIGRATION);
      return;
    }
    const bool wanted = !done && IsWanted(key);
    if (!wanted && OutlastsFreeze(key)) return;
    if (IsOnEveryHost(type_)) key.host = key.previous.host;
    if (IsLive(allocation)) {
      const uint64_t oldest =
          key.is_canary() ? version_.index() : version_.job_create_index();
      if (wanted && allocation.version_index() >= oldest &&
          !IsDisplaced(tables_.VersionOf(allocation)))
        return allocation.node_down() ? ReconcileWaiting(key)
                                      : ReconcileLive(key);
      builder_.Stop(allocation, STOP_REASON_NOT_NEEDED);
      ++counts_.stop;
    }
    if (done) ++counts_.ignore;
    if (!wanted || (key.host != nullptr && !IsOpen(*key.host))) return;
    if (VersionFor(key) == nullptr || FallbackRepeatsWork(key)) return;
    if (allocation.status() == CLIENT_STATUS_FAILED &&
        allocation.version_index() == VersionFor(key)->index() &&
        allocation.stop() == STOP_REASON_NONE) {
      return ReconcileFailed(key);
    }
    Lacks(key);
  }

  // Looks for another node for a durable replica whose node is down. The
  // replica is lost only if there is one, or if a drain ends it.
  void ReconcileWaiting(const Vacancy& key) {
    const Allocation& allocation = *key.previous.allocation;
    const Host& host = *key.previous.host->host;
    const bool drained = IsDrained(*key.previous.host);
    if (drained && (key.host != nullptr || IsForced(host)))
      builder_.Stop(allocation, STOP_REASON_MIGRATION);
    const bool stays = group_.waits_for_node() && !drained &&
                       !Differs(allocation) &&
                       MayKeep(version_.job(), group_, host);
    if (key.host != nullptr || stays) {
      ++counts_.ignore;
    } else if (VersionFor(key) != nullptr && !FallbackRepeatsWork(key)) {
      Lacks(key);
    }
  }

  void Lacks(const Vacancy& vacancy) {
    if (VersionFor(vacancy) == nullptr) return;
    ++(vacancy.is_canary() ? counts_.canary : counts_.place);
    urgent_.push_back(vacancy);
    system_.CountVacancy(vacancy);
  }

  // Returns true if the job's allocations must leave this node now. During a
  // drain, batch jobs may run until the deadline, and system jobs leave last.
  bool IsDrained(const HostIndex& host) const {
    if (!host.host->has_drain()) return false;
    if (type_ == JOB_TYPE_SERVICE) return true;
    if (type_ != JOB_TYPE_SYSTEM) return IsForced(*host.host);
    return !host.host->drain().ignore_system_jobs() &&
           (IsForced(*host.host) ||
            RemainderOfDrain(tables_, host) != DrainRemainder::kOthers);
  }

  // Returns true if the allocation is healthy. If it is part of the active
  // deployment, the deployment must also have marked it healthy.
  bool IsSteady(const Allocation& allocation) const {
    return allocation.healthy() &&
           (rollout_.active() == nullptr ||
            allocation.deployment_id() != rollout_.active()->id() ||
            allocation.verdict() == VERDICT_HEALTHY);
  }

  void NoteVerdict(const Allocation& allocation) {
    doubted_ |= rollout_.active() != nullptr && IsCurrent(allocation) &&
                allocation.verdict() == VERDICT_UNHEALTHY;
  }

  void ReconcileLive(const Vacancy& key) {
    const GroupIndex::Entry& entry = key.previous;
    const Allocation& allocation = *entry.allocation;
    NoteVerdict(allocation);
    if (IsDrained(*entry.host)) {
      ++counts_.migrate;
      if (key.host == nullptr && VersionFor(key) != nullptr &&
          !FallbackRepeatsWork(key))
        return Replace(key, CAUSE_MIGRATION);
      return builder_.Stop(allocation, STOP_REASON_MIGRATION);
    }
    if (IsCurrent(allocation)) {
      system_.CountCurrent(allocation);
      ++counts_.ignore;
      if (Rebalances() && IsMisplaced(entry))
        return Replace(key, CAUSE_REBALANCE);
      if (Rebalances()) movable_.push_back(entry);
    } else if (Differs(allocation) || !placer_.MayStay(entry)) {
      ++counts_.destructive;
      const bool closed = key.host != nullptr && !IsOpen(*key.host);
      system_.CountOutdated(key, !closed);
      const bool stays = rollout_.is_held_back() || closed;
      if (!stays) return Replace(key, CAUSE_UPDATE);
      // An allocation that a drain has replaced with the fallback version
      // counts against max_parallel until it is healthy, like any other.
      if (allocation.cause() != CAUSE_MIGRATION || key.host != nullptr) return;
    } else {
      system_.CountCurrent(allocation);
      ++counts_.in_place;
      if (!rollout_.is_frozen() && builder_.HasRoom()) {
        builder_.plan.add_updates(allocation.id());
        builder_.round->CountChanges(1);
      }
    }
    if (!IsSteady(allocation)) ++unsteady_;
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

  void Replace(Vacancy vacancy, Cause cause) {
    const Allocation& allocation = *vacancy.previous.allocation;
    const bool waits = !IsBatch(type_) && builder_.paced &&
                       Serves(allocation) &&
                       !IsForced(*vacancy.previous.host->host);
    // A new allocation that must move again still counts against max_parallel.
    vacancy.counted = waits && IsCurrent(allocation) && !allocation.healthy();
    if (vacancy.counted) ++unsteady_;
    vacancy.cause = cause;
    if (vacancy.is_unhealthy_migration()) ++unhealthy_to_migrate_;
    (waits ? paced_ : urgent_).push_back(vacancy);
  }

  void ReconcileFailed(Vacancy vacancy) {
    const Allocation& failed = *vacancy.previous.allocation;
    NoteVerdict(failed);
    system_.CountCurrent(failed);
    const std::optional<Duration> delay =
        builder_.occasion.force_reschedule
            ? Duration()
            : RescheduleDelay(tables_.GroupOf(failed).reschedule(), failed);
    if (!delay.has_value()) {
      if (IsCurrent(failed) && !vacancy.is_canary()) ++given_up_;
      ++counts_.ignore;
      return;
    }
    const int64_t due = failed.finish_unix_ms() + delay->milliseconds();
    const int64_t left_ms = due - builder_.occasion.now_unix_ms;
    // If the remaining time is far longer than the delay, the failure was
    // timestamped by a clock that ran ahead. Do not wait in that case.
    constexpr int64_t kUsualSkewMs = 5'000;
    if (left_ms <= 0 || left_ms > 2 * delay->milliseconds() + kUsualSkewMs ||
        due <= builder_.occasion.waited_until_unix_ms) {
      vacancy.cause = CAUSE_RESCHEDULE;
      vacancy.delay = *delay;
      return Lacks(vacancy);
    }
    ++unsteady_;
    ++counts_.ignore;
    const int64_t earliest = builder_.plan.wait_until_unix_ms();
    if (earliest == 0 || due < earliest)
      builder_.plan.set_wait_until_unix_ms(due);
  }

  // ---- Filling vacancies.

  // Returns true if max_parallel allows filling the vacancy now. Slots where
  // this version has failed permanently count against the limit, so that
  // neither an update nor a drain spreads a broken version.
  bool IsItsTurn(const Vacancy& vacancy) const {
    const bool updates = vacancy.cause == CAUSE_UPDATE;
    if (updates && doubted_) return false;
    const uint32_t max =
        (updates ? group_.update() : group_.migrate()).max_parallel();
    const bool spreads = !IsCurrent(*vacancy.previous.allocation) &&
                         VersionFor(vacancy) == &version_;
    // Unhealthy allocations would otherwise wait for themselves and each other.
    const uint32_t exempt =
        vacancy.is_unhealthy_migration() ? unhealthy_to_migrate_ : 0;
    return max == 0 || unsteady_ - exempt + (spreads ? given_up_ : 0) < max;
  }

  // Returns the placer for `version`, or null if the plan can take no more. The
  // placers for the current and the fallback version do not share state, so one
  // plan only has placements from one of them.
  Placer* PlacerFor(const JobVersion& version) {
    if (&version != &version_ && !fallback_placer_.has_value()) {
      fallback_placer_.emplace(builder_.round, version.job(),
                               *FindGroup(version.job(), group_.name()),
                               &builder_.use);
    }
    Placer* placer = &version == &version_ ? &placer_ : &*fallback_placer_;
    if (used_placer_ != nullptr && used_placer_ != placer && builder_.paced) {
      builder_.plan.set_more(true);
    }
    return builder_.HasRoom() ? placer : nullptr;
  }

  // Places an allocation for the vacancy and returns true on success. On
  // failure, a running predecessor is stopped only if its drain deadline has
  // passed.
  bool Fill(const Vacancy& vacancy) {
    Placer* placer = PlacerFor(*VersionFor(vacancy));
    if (placer == nullptr) return false;
    const Allocation* previous = vacancy.previous.allocation;
    std::vector<const Allocation*> predecessors;
    if (previous != nullptr) {
      predecessors =
          tables_.AllocationsIn(previous->job_id(), group_.name(), vacancy.key);
    }
    Placer::Hints hints =
        HintsFor(tables_, *VersionFor(vacancy), group_, vacancy);
    hints.predecessors = predecessors;
    if (const std::optional<Placer::Choice> choice = placer->Place(hints)) {
      used_placer_ = placer;
      Add(vacancy, *choice);
      system_.CountPlaced(vacancy);
      // The victims may leave room for a version that could not evict them.
      if (unplaced_ > 0 && failed_placer_ != placer &&
          !choice->victims.empty() && builder_.paced)
        builder_.plan.set_more(true);
      return true;
    }
    ++unplaced_;
    failed_placer_ = placer;
    system_.CountUnplaced(vacancy);
    if (vacancy.cause == CAUSE_MIGRATION &&
        IsForced(*vacancy.previous.host->host)) {
      builder_.Stop(*previous, STOP_REASON_MIGRATION);
    }
    return false;
  }

  bool Rebalances() const {
    return group_.rebalance() && builder_.paced &&
           rollout_.active() == nullptr && !rollout_.is_held_back();
  }

  // Returns true if the allocation violates the job's placement rules. The
  // distinct_* limits are skipped until it is healthy, because its predecessor
  // may still be counted.
  bool IsMisplaced(const GroupIndex::Entry& entry) {
    return entry.allocation->healthy()
               ? !placer_.MayStay(entry)
               : !MayKeep(version_.job(), group_, *entry.host->host);
  }

  void Rebalance() {
    constexpr uint32_t kMovesMax = kChangesPerCommand / 2;
    if (movable_.empty() || !builder_.HasRoom()) return;
    // A better node is no reason to leave data behind.
    if (KeepsData(group_) || !WantedVolumes(group_, 0).empty()) return;
    const uint32_t max = group_.migrate().max_parallel();
    for (const auto& [entry, choice] : placer_.Rebalance(
             movable_, max == 0 ? kMovesMax : std::min(max, kMovesMax))) {
      const uint32_t slot = entry.allocation->slot();
      Add({slot, slot, CAUSE_REBALANCE, entry}, choice);
    }
  }

  void Add(const Vacancy& vacancy, const Placer::Choice& choice) {
    Placement& placement = *builder_.plan.add_placements();
    placement.set_id(builder_.round->NewId());
    placement.set_group(static_cast<uint32_t>(position_));
    placement.set_slot(vacancy.slot);
    placement.set_host_id(choice.host->host->id());
    placement.mutable_ports()->Add(choice.ports.begin(), choice.ports.end());
    placement.mutable_devices()->Add(choice.devices.begin(),
                                     choice.devices.end());
    *placement.mutable_scores() = choice.scores;
    placement.set_cause(vacancy.cause);
    placement.set_delay_ns(vacancy.delay.nanoseconds());
    placement.set_canary(vacancy.is_canary() || system_.awaits_promotion());
    placement.set_falls_back(VersionFor(vacancy) != &version_);
    if (builder_.has_patterns)
      placement.set_matched_index(choice.host->host->modify_index());
    for (const Allocation* victim : choice.victims)
      placement.add_victims(victim->id());
    builder_.round->CountChanges(1 + 2 * placement.victims_size() +
                                 std::ssize(choice.volumes));
    if (vacancy.previous.allocation == nullptr) return;
    placement.set_previous_id(vacancy.previous.allocation->id());
    builder_.round->CountChanges(1);
  }

  const JobVersion& version_;
  const int position_;
  const Group& group_;
  const JobType type_;
  PlanBuilder& builder_;
  const JobTables& tables_;
  const Rollout rollout_;
  SystemDeployment system_{version_, group_, rollout_};
  Placer placer_;
  std::optional<Placer> fallback_placer_;
  const Placer* used_placer_ = nullptr;
  const Placer* failed_placer_ = &placer_;
  // Caches the result of `Differs` by version index.
  std::map<uint64_t, bool> differs_;
  mutable std::map<uint64_t, bool> displaced_;  // Likewise.
  std::vector<Vacancy> urgent_, paced_;
  std::vector<GroupIndex::Entry> movable_;
  // The number of slots whose allocation is not healthy yet.
  uint32_t unsteady_ = 0;
  // How many of those have yet to leave a draining node.
  uint32_t unhealthy_to_migrate_ = 0;
  // The number of slots that have no reschedule attempts left.
  uint32_t given_up_ = 0;
  // True if the deployment has marked an allocation unhealthy.
  bool doubted_ = false;
  uint32_t unplaced_ = 0;
  GroupDryRunResult counts_;
};

}  // namespace

GroupDryRunResult ScheduleGroup(const JobVersion& version, int position,
                                PlanBuilder& builder) {
  return GroupScheduler(version, position, builder).Run();
}

}  // namespace jaco::jobs
