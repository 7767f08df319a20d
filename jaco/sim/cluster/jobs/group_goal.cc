#include "jaco/sim/cluster/jobs/group_goal.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/sim/cluster/jobs/containers/volume_model.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/mesh/start_order.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;

// A placement that needs an allocation.
struct Need {
  uint32_t slot = 0;
  const jobs::JobVersion* version = nullptr;
  // The live allocation that the new one would replace.
  const Allocation* leaving = nullptr;
  const jobs::Host* only = nullptr;
};

// Returns true if another allocation on `host` would exceed the limit.
bool IsLimitReached(const jobs::JobTables& tables, const jobs::Host& host,
                    const jobs::Job& job, const jobs::Group& group,
                    const DistinctLimit& limit, const Allocation* leaving) {
  int count = 0;
  for (const Allocation* other : tables.AllocationsOf(job.id())) {
    if (other == leaving ||
        (!limit.whole_job && other->group() != group.name()) ||
        !jobs::IsLive(*other))
      continue;
    if (NodeProperty(limit.attribute, *tables.FindHost(other->host_id())) ==
        NodeProperty(limit.attribute, host))
      ++count;
  }
  return count >= limit.limit;
}

// Returns true if `host` has capacity for `need`. If `preempts` is set,
// allocations of lower priority count as free capacity. `leaving` counts as
// free only if the placement is tied to this host.
bool CouldTake(const jobs::JobTables& tables, const jobs::Host& host,
               const std::string& name, const Need& need, bool preempts) {
  const jobs::Job& job = need.version->job();
  const jobs::Group& group = *jobs::FindGroup(job, name);
  if (host.down_index() != 0 || host.ineligible() ||
      !MeetsForPlacement(job, group, host))
    return false;
  if (need.only != nullptr && need.only != &host) return false;
  const Allocation* gone =
      !preempts || need.only != nullptr ? need.leaving : nullptr;
  for (const DistinctLimit& limit : DistinctLimitsOf(job, group)) {
    if (IsLimitReached(tables, host, job, group, limit,
                       limit.attribute.empty() ? gone : need.leaving))
      return false;
  }
  const SlotOnNode at{job, group, need.slot, host};
  if (!OffersVolumes(tables, at)) return false;
  jobs::Resources sum = PredictResources(group, host);
  std::set<std::string> devices;
  for (const auto& [id, other] : tables.allocations()) {
    if (other.host_id() != host.id() || jobs::IsFinished(other)) continue;
    if (&other == gone) continue;
    if (AreRivalWriters(tables, at, SlotOf(tables, other))) return false;
    if (preempts && jobs::MayPreempt(tables, job, other)) continue;
    devices.merge(DeviceNamesOf(other));
    sum.set_cores(sum.cores() + other.resources().cores());
    sum.set_disk_mb(sum.disk_mb() + other.resources().disk_mb());
    sum.set_cpu_mhz(sum.cpu_mhz() + other.resources().cpu_mhz());
    sum.set_memory_mb(sum.memory_mb() + other.resources().memory_mb());
    for (const jobs::Port& wanted : group.ports()) {
      for (const jobs::Port& taken : other.ports()) {
        if (wanted.number() == taken.number()) return false;
      }
    }
  }
  return OffersDevices(group, host.facts().devices(), devices) &&
         sum.cores() <= host.facts().cores() &&
         sum.disk_mb() <= host.facts().capacity().disk_mb() &&
         sum.cpu_mhz() <= host.facts().capacity().cpu_mhz() &&
         sum.memory_mb() <= host.facts().capacity().memory_mb();
}

class GroupGoal {
 public:
  GroupGoal(const jobs::JobTables& tables, const jobs::JobVersion& version,
            const jobs::Group& group)
      : tables_(tables),
        version_(version),
        group_(group),
        held_back_(HeldBack(tables, version, group.name())),
        fallback_(FallbackOf(tables, version, group.name())),
        waits_(RecordedWait(tables, version.job().id(), group.name()) !=
               nullptr) {
    const jobs::Deployment* deployment = tables.FindDeployment(version);
    if (deployment != nullptr && jobs::IsActive(*deployment) &&
        jobs::FindGroup(*deployment, group.name()) != nullptr) {
      active_ = deployment;
    }
  }

  GroupGoalResult Evaluate() {
    CheckPlacementKeys();
    for (const Need& need : needs_) {
      if (need.leaving != nullptr && IsPaced(need)) continue;
      if (!Fits(need)) {
        verdict_.lacks_capacity = true;
        continue;
      }
      return {absl::StrCat(
          jobs::NameOf(version_.job().id(), group_.name(), need.slot),
          " could be placed but is not")};
    }
    if (group_.rebalance() && needs_.empty()) LookAtBalance();
    return verdict_;
  }

 private:
  bool Fits(const Need& need) const {
    return std::any_of(
        tables_.hosts().begin(), tables_.hosts().end(), [&](const auto& host) {
          return CouldTake(tables_, host.second, group_.name(), need, false) ||
                 CouldTake(tables_, host.second, group_.name(), need, true);
        });
  }

  void CheckPlacementKeys() {
    if (jobs::IsOnEveryHost(version_.job(), group_)) return LookAtHosts();
    for (uint32_t slot = 0; slot < group_.count(); ++slot) Look(slot, {slot});
    if (active_ == nullptr || held_back_ == nullptr || held_back_->promoted() ||
        waits_)
      return;
    for (uint32_t slot = 0; slot < held_back_->desired_canaries(); ++slot) {
      Look(jobs::kCanaryKeyBase | slot, {slot, &version_});
    }
  }

  void LookAtHosts() {
    if (tables_.StatusOf(version_.job().id()) == jobs::JobStatus::kDead) return;
    verdict_.may_block = true;
    for (const auto& [id, host] : tables_.hosts()) {
      if (!jobs::IsSchedulable(host) ||
          !MeetsForPlacement(version_.job(), group_, host) ||
          !OffersVolumes(tables_, {version_.job(), group_, 0, host}))
        continue;
      verdict_.may_block = false;
      for (uint32_t slot = 0; slot < group_.count(); ++slot) {
        Look(jobs::HostPlacementKey(host.create_index(), slot),
             {.slot = slot, .only = &host});
      }
    }
  }

  // Returns true if max_parallel delays `need`. Failed allocations that wait
  // for capacity count against the limit, as do allocations whose health is
  // undecided. Permanently failed allocations count only if `need` would update
  // another slot to the current job version.
  bool IsPaced(const Need& need) const {
    const bool updates =
        !tables_.FindHost(need.leaving->host_id())->has_drain() &&
        !IsCurrent(*need.leaving);
    if (updates && doubted_) return true;
    const bool spreads = need.version == &version_ && !IsCurrent(*need.leaving);
    const uint32_t max =
        (updates ? group_.update() : group_.migrate()).max_parallel();
    return max != 0 && waiting_ + (spreads ? given_up_ : 0) >= max;
  }

  bool IsCurrent(const Allocation& one) const {
    return one.version_index() == version_.index();
  }

  const jobs::JobVersion* VersionFor(uint32_t slot,
                                     const Allocation* newest) const {
    if (fallback_ == nullptr && waits_) return nullptr;
    if (fallback_ == nullptr || (newest != nullptr && IsCurrent(*newest)))
      return &version_;
    const bool had_it =
        slot < jobs::FindGroup(fallback_->job(), group_.name())->count();
    return newest != nullptr || had_it ? fallback_ : nullptr;
  }

  void Look(jobs::PlacementKey placement, Need need) {
    const std::vector<const Allocation*> all =
        tables_.AllocationsIn(version_.job().id(), group_.name(), placement);
    for (const Allocation* one : all) {
      if (SucceededFor(*one, version_)) return;
    }
    const Allocation* newest = all.empty() ? nullptr : all.back();
    if (need.version == nullptr) need.version = VersionFor(need.slot, newest);
    if (need.version == nullptr) return;
    if (newest != nullptr && jobs::IsLive(*newest))
      return LookAtLive(*newest, need);
    // The fallback version does not repeat finished work.
    for (const Allocation* one : all) {
      if (SucceededFor(*one, *need.version) ||
          (one == newest && one->succeeded() && need.version != &version_))
        return;
    }
    if (newest != nullptr && newest->version_index() == need.version->index() &&
        newest->status() == jobs::CLIENT_STATUS_FAILED &&
        newest->stop() == jobs::STOP_REASON_NONE) {
      NoteVerdict(*newest);
      const jobs::ReschedulePolicy& policy =
          tables_.GroupOf(*newest).reschedule();
      if (!PredictRescheduleDelay(policy, *newest).has_value()) {
        given_up_ +=
            IsCurrent(*newest) && !jobs::IsServiceCanary(*newest) ? 1 : 0;
        return;
      }
      ++waiting_;
    }
    needs_.push_back(need);
  }

  void NoteVerdict(const Allocation& one) {
    doubted_ |= active_ != nullptr && IsCurrent(one) &&
                one.verdict() == jobs::VERDICT_UNHEALTHY;
  }

  bool LacksSystemCanaries() const {
    if (version_.job().type() != jobs::JOB_TYPE_SYSTEM || active_ == nullptr ||
        active_->status() != jobs::DEPLOYMENT_STATUS_RUNNING)
      return false;
    return absl::c_count_if(tables_.AllocationsOf(version_.job().id()),
                            [this](const Allocation* one) {
                              return one->canary() && IsCurrent(*one) &&
                                     one->group() == group_.name() &&
                                     one->stop() == jobs::STOP_REASON_NONE;
                            }) < held_back_->desired_canaries();
  }

  void LookAtLive(const Allocation& live, Need need) {
    NoteVerdict(live);
    need.leaving = &live;
    if (tables_.FindHost(live.host_id())->has_drain() ||
        (!IsCurrent(live) && !waits_ &&
         (held_back_ == nullptr || LacksSystemCanaries()))) {
      return needs_.push_back(need);
    }
    if (active_ != nullptr && IsCurrent(live) &&
        live.verdict() != jobs::VERDICT_HEALTHY) {
      ++waiting_;
    }
    verdict_.may_block |= IsStuckBeyondLimit(need);
  }

  // Returns true if a change of a node's facts has broken a distinct_* limit,
  // and `rebalance` has no node to which it could move the allocation.
  bool IsStuckBeyondLimit(const Need& need) const {
    if (!group_.rebalance() || !IsCurrent(*need.leaving)) return false;
    const jobs::Host& host = *tables_.FindHost(need.leaving->host_id());
    return absl::c_any_of(DistinctLimitsOf(version_.job(), group_),
                          [&](const DistinctLimit& limit) {
                            return IsLimitReached(tables_, host, version_.job(),
                                                  group_, limit, need.leaving);
                          }) &&
           !Fits(need);
  }

  bool HasFailedOn(const std::string& host_id) const {
    for (const Allocation* one : tables_.AllocationsOf(version_.job().id())) {
      if (!jobs::IsLive(*one) || one->group() != group_.name()) continue;
      for (const jobs::Reschedule& event : one->reschedules()) {
        if (event.previous_host_id() == host_id) return true;
      }
    }
    return false;
  }

  // Checks the balance: no host that could take an allocation may have two
  // fewer than another host. Hosts on which an allocation has failed are
  // exempt.
  void LookAtBalance() {
    if (active_ != nullptr || held_back_ != nullptr || waits_ ||
        tables_.config().binpack() || !group_.affinities().empty() ||
        !group_.spreads().empty() || !version_.job().affinities().empty() ||
        !version_.job().spreads().empty() ||
        absl::c_any_of(group_.tasks(), [](const jobs::Task& task) {
          return !task.affinities().empty();
        })) {
      return;
    }
    const auto count_on = [this](const std::string& host_id) {
      const std::vector<const Allocation*> all =
          tables_.AllocationsOf(version_.job().id());
      return std::count_if(all.begin(), all.end(), [&](const Allocation* one) {
        return jobs::IsLive(*one) && one->group() == group_.name() &&
               one->host_id() == host_id;
      });
    };
    for (const Allocation* one : tables_.AllocationsOf(version_.job().id())) {
      if (!jobs::IsLive(*one) || one->group() != group_.name()) continue;
      if (group_.sticky_disk() ||
          !group_.tasks(0).container().mounts().empty() ||
          !one->volumes().empty())
        return;
      for (const auto& [id, host] : tables_.hosts()) {
        if (count_on(id) + 2 <= count_on(one->host_id()) && !HasFailedOn(id) &&
            one->reschedules_size() < jobs::kReschedulesKept &&
            CouldTake(tables_, host, group_.name(),
                      {one->slot(), &version_, one}, false)) {
          verdict_.unmet = absl::StrCat(
              jobs::NameOf(*one), " does not move to ", host.facts().name());
        }
      }
    }
  }

  const jobs::JobTables& tables_;
  const jobs::JobVersion& version_;
  const jobs::Group& group_;
  const jobs::GroupDeployment* const held_back_;
  const jobs::JobVersion* const fallback_;
  const bool waits_;
  const jobs::Deployment* active_ = nullptr;
  std::vector<Need> needs_;
  // The number of allocations waiting for a reschedule or a health result.
  uint32_t waiting_ = 0;
  uint32_t given_up_ = 0;
  bool doubted_ = false;
  GroupGoalResult verdict_;
};

}  // namespace

bool Meets(const jobs::Job& job, const jobs::Group& group,
           const jobs::Host& host) {
  return MeetsConstraints(job, group, host) &&
         SupportsGroup(job, group, host) &&
         absl::c_all_of(group.tasks(), [&host](const jobs::Task& task) {
           return jobs::FindValue(host.facts().attributes(),
                                  "driver." + task.driver()) != nullptr;
         });
}

bool MeetsForPlacement(const jobs::Job& job, const jobs::Group& group,
                       const jobs::Host& host) {
  return Meets(job, group, host) &&
         absl::c_all_of(group.tasks(), [&host](const jobs::Task& task) {
           return *jobs::FindValue(host.facts().attributes(),
                                   "driver." + task.driver()) == "1";
         });
}

GroupGoalResult CheckGroupGoal(const jobs::JobTables& tables,
                               const jobs::JobVersion& version,
                               const jobs::Group& group) {
  return GroupGoal(tables, version, group).Evaluate();
}

}  // namespace jaco::sim
