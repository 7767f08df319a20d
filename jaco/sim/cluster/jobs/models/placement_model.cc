#include "jaco/sim/cluster/jobs/models/placement_model.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

constexpr int64_t kFullScore = 1'000'000;
constexpr int kPreemptionGap = 10;

struct ResourceSum {
  void Add(const jobs::Group& group) {
    disk_mb += group.disk_mb();
    for (const jobs::Task& task : group.tasks()) {
      cpu_mhz += task.cpu_mhz();
      memory_mb += task.memory_mb();
    }
  }

  uint64_t cpu_mhz = 0;
  uint64_t memory_mb = 0;
  uint64_t disk_mb = 0;
};

bool PreemptionIsOn(const jobs::SchedulerConfig& config, jobs::JobType type) {
  switch (type) {
    case jobs::JOB_TYPE_SERVICE:
      return config.service_preempts();
    case jobs::JOB_TYPE_BATCH:
      return config.batch_preempts();
    case jobs::JOB_TYPE_SYSBATCH:
      return config.sysbatch_preempts();
    default:
      return !config.system_does_not_preempt();
  }
}

}  // namespace

PlacementModel::PlacementModel(const jobs::JobTables& tables)
    : tables_(tables) {
  for (const auto& [id, one] : tables.allocations()) {
    if (!IsUnfinished(one)) continue;
    tenants_.push_back({.id = id,
                        .job = &tables.VersionOf(one).job(),
                        .group = &tables.GroupOf(one),
                        .host = tables.FindHost(one.host_id()),
                        .live = ShouldRun(one)});
    for (const jobs::Port& port : one.ports())
      tenants_.back().ports.push_back(port.number());
  }
}

void PlacementModel::Add(const jobs::Job& job, const jobs::Group& group,
                         const jobs::Placement& placement) {
  const jobs::Host* host = tables_.FindHost(placement.host_id());
  for (Tenant& one : tenants_) {
    one.replaced |= one.id == placement.previous_id();
    one.rebalanced |= one.id == placement.previous_id() &&
                      placement.cause() == jobs::CAUSE_REBALANCE;
    one.evicted |= absl::c_linear_search(placement.victims(), one.id);
    if (one.host == host && (one.replaced || one.evicted || !one.live))
      unranked_.insert(&group);
  }
  tenants_.push_back(
      {.id = placement.id(),
       .job = &job,
       .group = &group,
       .host = host,
       .ports = {placement.ports().begin(), placement.ports().end()},
       .planned = true});
}

PlacementModel::Request PlacementModel::RequestOf(const GroupSlot& slot,
                                                  const std::string& group) {
  Request request{slot.version->job(),
                  *jobs::FindGroup(slot.version->job(), group)};
  for (const jobs::Allocation* one : slot.history)
    request.predecessors.insert(one->id());
  return request;
}

std::set<std::string> PlacementModel::Shortages(
    const jobs::Group& group, const jobs::Host& host,
    const std::set<std::string>& gone) const {
  std::set<std::string> shortages;
  ResourceSum sum;
  sum.Add(group);
  for (const Tenant& one : tenants_) {
    if (one.host != &host || gone.contains(one.id)) continue;
    sum.Add(*one.group);
    for (const jobs::Port& port : group.ports()) {
      if (absl::c_linear_search(one.ports, port.number()))
        shortages.insert(absl::StrCat("network: reserved port collision ",
                                      port.label(), "=", port.number()));
    }
  }
  const jobs::Resources& capacity = host.facts().capacity();
  if (sum.cpu_mhz > capacity.cpu_mhz()) shortages.insert("cpu");
  if (sum.memory_mb > capacity.memory_mb()) shortages.insert("memory");
  if (sum.disk_mb > capacity.disk_mb()) shortages.insert("disk");
  return shortages;
}

bool PlacementModel::HasCapacity(const Request& request, const jobs::Host& host,
                                 const std::set<std::string>& gone) const {
  return Shortages(request.group, host, gone).empty();
}

int PlacementModel::Count(const Request& request, const DistinctLimit& limit,
                          const jobs::Host& host, bool at_most) const {
  return static_cast<int>(absl::c_count_if(tenants_, [&](const Tenant& one) {
    return one.job->id() == request.job.id() &&
           (limit.whole_job || one.group->name() == request.group.name()) &&
           (at_most || (one.live && !one.replaced &&
                        !request.predecessors.contains(one.id))) &&
           NodeProperty(limit.attribute, *one.host) ==
               NodeProperty(limit.attribute, host);
  }));
}

bool PlacementModel::IsCrowded(const jobs::Job& job, const jobs::Group& group,
                               const jobs::Host& host) const {
  return absl::c_any_of(
      DistinctLimitsOf(job, group), [&](const DistinctLimit& limit) {
        return Count({job, group}, limit, host, /*at_most=*/true) > limit.limit;
      });
}

bool PlacementModel::Fits(const Request& request, const jobs::Host& host,
                          const std::set<std::string>& gone) const {
  return AcceptsGroup(request.job, request.group, host) &&
         HasCapacity(request, host, gone) &&
         absl::c_all_of(DistinctLimitsOf(request.job, request.group),
                        [&](const DistinctLimit& limit) {
                          return Count(request, limit, host, /*at_most=*/true) <
                                 limit.limit;
                        });
}

bool PlacementModel::FitsInstead(const Request& request,
                                 const jobs::Host& host) const {
  for (const DistinctLimit& limit :
       DistinctLimitsOf(request.job, request.group)) {
    const auto leaving = absl::c_count_if(tenants_, [&](const Tenant& one) {
      return request.predecessors.contains(one.id) &&
             NodeProperty(limit.attribute, *one.host) ==
                 NodeProperty(limit.attribute, host);
    });
    if (Count(request, limit, host, /*at_most=*/true) - leaving >= limit.limit)
      return false;
  }
  return AcceptsGroup(request.job, request.group, host) &&
         HasCapacity(request, host, request.predecessors);
}

std::set<std::string> PlacementModel::Evictable(const Request& request,
                                                const GroupSlot& slot,
                                                int priority_max) const {
  std::set<std::string> ids;
  if (!PreemptionIsOn(tables_.config(), request.job.type())) return ids;
  if (slot.only != nullptr) ids = request.predecessors;
  for (const Tenant& one : tenants_) {
    const bool outranked =
        one.job->id() != request.job.id() &&
        static_cast<int>(one.job->priority()) <= priority_max;
    if (!one.planned && (!one.live || one.evicted || outranked))
      ids.insert(one.id);
  }
  return ids;
}

const jobs::Host* PlacementModel::FindNode(const GroupSlot& slot,
                                           const std::string& group) const {
  const Request request = RequestOf(slot, group);
  const std::set<std::string> evictable = Evictable(
      request, slot, static_cast<int>(request.job.priority()) - kPreemptionGap);
  for (const auto& [id, host] : tables_.hosts()) {
    if (slot.only != nullptr && slot.only != &host) continue;
    if (FitsInstead(request, host) ||
        (!evictable.empty() && Fits(request, host, evictable)))
      return &host;
  }
  return nullptr;
}

// Nodes without the attribute, and values with a share of 0, are a last resort.
int64_t PlacementModel::SpreadScore(const Request& request,
                                    const jobs::Spread& spread,
                                    const jobs::Host& host) const {
  std::set<absl::string_view> sharing;
  for (const auto& [id, other] : tables_.hosts()) {
    if (AcceptsGroup(request.job, request.group, other))
      sharing.insert(NodeProperty(spread.attribute(), other));
  }
  sharing.erase("");
  int64_t percent = 100;
  for (const jobs::SpreadTarget& target : spread.targets()) {
    if (target.value() == "*") continue;
    sharing.erase(target.value());
    percent -= target.percent();
    if (target.value() != NodeProperty(spread.attribute(), host)) continue;
    sharing = {target.value()};
    percent = target.percent();
    break;
  }
  if (percent == 0 || NodeProperty(spread.attribute(), host).empty())
    return -20 * kFullScore * kFullScore;
  const int64_t taken =
      Count(request, {spread.attribute()}, host, /*at_most=*/false) + 1;
  const int64_t share = percent * std::max<int64_t>(request.group.count(), 1);
  return kFullScore - kFullScore * 100 * taken / share *
                          std::max<int64_t>(std::ssize(sharing), 1);
}

int64_t PlacementModel::Score(const Request& request,
                              const jobs::Host& host) const {
  int64_t matched = 0;
  int64_t weights = 0;
  const auto add = [&](const auto& owner) {
    for (const jobs::Affinity& one : owner.affinities()) {
      weights += std::abs(one.weight());
      if (ConditionHolds(one.condition(), host)) matched += one.weight();
    }
  };
  add(request.job);
  add(request.group);
  for (const jobs::Task& task : request.group.tasks()) add(task);
  int64_t spread = 0;
  int64_t spread_weights = 0;
  for (const auto* spreads :
       {&request.job.spreads(), &request.group.spreads()}) {
    for (const jobs::Spread& one : *spreads) {
      spread += SpreadScore(request, one, host) * one.weight();
      spread_weights += one.weight();
    }
  }
  return matched * kFullScore / std::max<int64_t>(weights, 1) +
         spread / std::max<int64_t>(spread_weights, 1);
}

int64_t PlacementModel::LoadOn(const jobs::Host& host,
                               const jobs::Group& added) const {
  ResourceSum sum;
  sum.Add(added);
  for (const Tenant& one : tenants_) {
    if (one.host == &host) sum.Add(*one.group);
  }
  const jobs::Resources& capacity = host.facts().capacity();
  return static_cast<int64_t>(
      std::max(sum.cpu_mhz * kFullScore / capacity.cpu_mhz(),
               sum.memory_mb * kFullScore / capacity.memory_mb()));
}

PlacementModel::Rank PlacementModel::RankOn(const Request& request,
                                            const jobs::Host& host) const {
  int siblings = 0;
  for (const Tenant& one : tenants_) {
    if (one.host == &host && one.live && one.job->id() == request.job.id() &&
        one.group->name() == request.group.name())
      ++siblings;
  }
  const int64_t load = LoadOn(host, jobs::Group::default_instance());
  if (tables_.config().binpack()) return {Score(request, host), 0, load};
  return {Score(request, host), -siblings, -load};
}

std::string PlacementModel::Check(const GroupSlot& slot,
                                  const std::string& group,
                                  const jobs::Placement& placement) const {
  const Request request = RequestOf(slot, group);
  const jobs::Host& host = *tables_.FindHost(placement.host_id());
  if (!AcceptsGroup(request.job, request.group, host))
    return "which must not receive it";
  std::set<std::string> gone = request.predecessors;
  gone.insert(placement.victims().begin(), placement.victims().end());
  if (!HasCapacity(request, host, gone)) return "which lacks the capacity";
  for (const DistinctLimit& limit :
       DistinctLimitsOf(request.job, request.group)) {
    if (Count(request, limit, host, /*at_most=*/false) >= limit.limit)
      return "against distinct_hosts or distinct_property";
  }
  if (placement.ports_size() != request.group.ports_size())
    return "with the wrong number of ports";
  for (int i = 0; i < placement.ports_size(); ++i) {
    const uint32_t wanted = request.group.ports(i).number();
    const uint32_t port = placement.ports(i);
    const bool taken = absl::c_count(placement.ports(), port) > 1 ||
                       absl::c_any_of(tenants_, [&](const Tenant& one) {
                         return one.host == &host && !gone.contains(one.id) &&
                                absl::c_linear_search(one.ports, port);
                       });
    if (taken ||
        (wanted == 0 ? port < 20'000 || port > 32'000 : port != wanted))
      return absl::StrCat("with the port ", port);
  }
  const std::string error = CheckVictims(request, slot, placement);
  return error.empty() ? CheckRank(request, slot, placement) : error;
}

std::string PlacementModel::CheckVictims(
    const Request& request, const GroupSlot& slot,
    const jobs::Placement& placement) const {
  const jobs::Host& host = *tables_.FindHost(placement.host_id());
  for (const Tenant& one : tenants_) {
    // Any job may wait for an allocation that is leaving anyway.
    if (!one.live || one.evicted || one.rebalanced ||
        !absl::c_linear_search(placement.victims(), one.id))
      continue;
    if (!Evictable(request, slot,
                   static_cast<int>(request.job.priority()) - kPreemptionGap)
             .contains(one.id)) {
      return absl::StrCat("and evicts ", one.id, ", which it must not preempt");
    }
    const std::set<std::string> lower =
        Evictable(request, slot, static_cast<int>(one.job->priority()) - 1);
    for (const auto& [id, other] : tables_.hosts()) {
      if (slot.only == nullptr && !unranked_.contains(&request.group) &&
          Fits(request, other, lower))
        return absl::StrCat("and evicts ", one.id,
                            ", although lower priorities suffice on ",
                            other.facts().name());
    }
    std::set<std::string> others(placement.victims().begin(),
                                 placement.victims().end());
    others.erase(one.id);
    if (slot.only != nullptr)
      others.insert(request.predecessors.begin(), request.predecessors.end());
    if (HasCapacity(request, host, others) ||
        HasCapacity(request, host, lower)) {
      return absl::StrCat(
          "and evicts ", one.id,
          ", although fewer victims or lower priorities suffice");
    }
  }
  return "";
}

std::string PlacementModel::CheckMove(const Request& request,
                                      const jobs::Host& from,
                                      const jobs::Host& to) const {
  bool avoids_nodes = false;
  for (const jobs::Allocation* one : tables_.AllocationsOf(request.job.id())) {
    if (!ShouldRun(*one) || one->canary() ||
        one->group() != request.group.name() ||
        one->slot() >= request.group.count() ||
        &tables_.GroupOf(*one) != &request.group)
      continue;
    for (const jobs::Reschedule& event : one->reschedules()) {
      if (event.previous_host_id() == to.id())
        return "where this version has failed";
      avoids_nodes = true;
    }
  }
  // Avoided nodes get no share of a spread.
  if (avoids_nodes &&
      request.job.spreads_size() + request.group.spreads_size() > 0)
    return "";
  const int64_t gain = Score(request, to) - Score(request, from);
  // The counts leave out the allocation that moves.
  const int surplus = Count(request, {}, from, /*at_most=*/false) -
                      Count(request, {}, to, /*at_most=*/false);
  const bool balances =
      surplus > 0 ||
      (surplus == 0 && LoadOn(to, request.group) + kFullScore / 10 <=
                           LoadOn(from, jobs::Group::default_instance()));
  return gain > 0 || (gain == 0 && balances && !tables_.config().binpack())
             ? ""
             : "which is no better than its node";
}

std::string PlacementModel::CheckRank(const Request& request,
                                      const GroupSlot& slot,
                                      const jobs::Placement& placement) const {
  if (slot.only != nullptr) return "";
  const jobs::Host& chosen = *tables_.FindHost(placement.host_id());
  const jobs::Allocation* previous = slot.newest();
  const jobs::Host* old =
      previous == nullptr ? nullptr : tables_.FindHost(previous->host_id());
  if (slot.cause == jobs::CAUSE_UPDATE && old == &chosen) return "";
  if (old != nullptr && placement.cause() == jobs::CAUSE_REBALANCE)
    return CheckMove(request, *old, chosen);
  if (old != nullptr && slot.cause == jobs::CAUSE_UPDATE &&
      FitsInstead(request, *old))
    return "although the update fits on its node";
  const bool avoids_old =
      slot.cause == jobs::CAUSE_RESCHEDULE ||
      (previous != nullptr && previous->stop() == jobs::STOP_REASON_REBALANCED);
  for (const auto& [id, other] : tables_.hosts()) {
    if (&other == &chosen || (avoids_old && &other == old) ||
        !Fits(request, other, {}))
      continue;
    const std::string& name = other.facts().name();
    if (!placement.victims().empty())
      return absl::StrCat("by preemption, although ", name, " has capacity");
    if (avoids_old && old == &chosen)
      return absl::StrCat("where it failed, although ", name, " has capacity");
    if (!unranked_.contains(&request.group) &&
        RankOn(request, other) > RankOn(request, chosen)) {
      return absl::StrCat("although ", name, " ranks higher");
    }
  }
  return "";
}

}  // namespace jaco::sim
