#include "jaco/sim/jobs/job_goals.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;

// The workload's constraints are of the group, and its datacenters are * or one
// name.
bool Meets(const jobs::Job& job, const jobs::Group& group,
           const jobs::Host& host) {
  const std::string& datacenter = job.datacenters(0);
  return (datacenter == "*" || datacenter == host.facts().datacenter()) &&
         std::all_of(group.constraints().begin(), group.constraints().end(),
                     [&host](const jobs::Constraint& constraint) {
                       return jobs::Holds(constraint, host);
                     });
}

// `leaving` is the allocation that the new one would replace, or null.
bool CouldTake(const jobs::JobTables& tables, const jobs::Host& host,
               const jobs::Job& job, const jobs::Group& group,
               const Allocation* leaving) {
  if (host.down_index() != 0 || host.ineligible()) return false;
  if (!Meets(job, group, host)) return false;
  const bool distinct = std::any_of(
      group.constraints().begin(), group.constraints().end(),
      [](const auto& one) { return one.operand() == jobs::kDistinctHosts; });
  jobs::Resources sum = jobs::ResourcesOf(group);
  for (const auto& [id, other] : tables.allocations()) {
    if (other.host_id() != host.id() || jobs::IsFinished(other)) continue;
    if (&other == leaving) continue;
    if (distinct && other.job_id() == job.id() &&
        other.group() == group.name()) {
      return false;
    }
    sum.set_cpu_mhz(sum.cpu_mhz() + other.resources().cpu_mhz());
    sum.set_memory_mb(sum.memory_mb() + other.resources().memory_mb());
    for (const jobs::Port& wanted : group.ports()) {
      for (const jobs::Port& taken : other.ports()) {
        if (wanted.number() == taken.number()) return false;
      }
    }
  }
  return sum.cpu_mhz() <= host.facts().capacity().cpu_mhz() &&
         sum.memory_mb() <= host.facts().capacity().memory_mb();
}

class GroupGoal {
 public:
  GroupGoal(const jobs::JobTables& tables, const jobs::JobVersion& version,
            const jobs::Group& group)
      : tables_(tables), version_(version), group_(group) {}

  // `lacks_room` is set when the group has a true reason to be blocked.
  std::string Unmet(bool* lacks_room) {
    for (uint32_t slot = 0; slot < group_.count(); ++slot) Look(slot);
    for (const auto& vacancy : vacant_) {
      const uint32_t slot = vacancy.first;
      const jobs::Allocation* leaving = vacancy.second;
      const bool updates = leaving != nullptr &&
                           !tables_.FindHost(leaving->host_id())->has_drain();
      if (leaving != nullptr && IsPaced(*leaving, updates)) continue;
      const bool fits =
          std::any_of(tables_.hosts().begin(), tables_.hosts().end(),
                      [&](const auto& host) {
                        return CouldTake(tables_, host.second, version_.job(),
                                         group_, leaving);
                      });
      *lacks_room |= !fits;
      if (!fits) continue;
      return absl::StrCat(
          jobs::NameOf(version_.job().id(), group_.name(), slot),
          " could be placed, and is not");
    }
    return "";
  }

 private:
  // Failed allocations that wait for room hold the others up. Those that have
  // failed for good keep their version from the slots that lack it.
  bool IsPaced(const Allocation& leaving, bool updates) const {
    const bool outdated = leaving.version_index() != version_.index();
    const uint32_t max =
        (updates ? group_.update() : group_.migrate()).max_parallel();
    return max != 0 && (outdated ? failed_ : waiting_) >= max;
  }

  void Look(uint32_t slot) {
    const std::vector<const Allocation*> all =
        tables_.AllocationsIn(version_.job().id(), group_.name(), slot);
    const auto is_current = [this](const Allocation* one) {
      return one->version_index() == version_.index();
    };
    for (const Allocation* one : all) {
      if (one->succeeded() && is_current(one)) return;
    }
    const Allocation* newest = all.empty() ? nullptr : all.back();
    if (newest != nullptr && jobs::IsLive(*newest)) {
      const bool drains = tables_.FindHost(newest->host_id())->has_drain();
      if (drains || !is_current(newest)) vacant_.emplace_back(slot, newest);
      return;
    }
    if (newest != nullptr && is_current(newest) &&
        newest->status() == jobs::CLIENT_STATUS_FAILED &&
        newest->stop() == jobs::STOP_REASON_NONE) {
      ++failed_;
      const jobs::ReschedulePolicy& policy = group_.reschedule();
      const auto had = static_cast<uint32_t>(newest->reschedules_size());
      if (!policy.unlimited() && had >= policy.attempts()) return;
      ++waiting_;
    }
    vacant_.emplace_back(slot, nullptr);
  }

  const jobs::JobTables& tables_;
  const jobs::JobVersion& version_;
  const jobs::Group& group_;
  // Slots that need an allocation, with the live one that has to go, if any.
  std::vector<std::pair<uint32_t, const Allocation*>> vacant_;
  uint32_t failed_ = 0;
  uint32_t waiting_ = 0;  // of those, for a reschedule
};

std::string UnmetOfAllocation(const jobs::JobTables& tables,
                              const Allocation& allocation) {
  const auto say = [&allocation](absl::string_view what) {
    return absl::StrCat(jobs::NameOf(allocation), " (", allocation.id(), ") ",
                        what);
  };
  if (allocation.fence_ns() > 0) return say("is fenced");
  if (jobs::IsFinished(allocation)) return "";
  if (!jobs::IsLive(allocation)) return say("has not stopped");
  if (!allocation.healthy()) return say("has neither ended nor become healthy");
  const jobs::JobVersion* version = tables.FindCurrent(allocation.job_id());
  const jobs::Group* group =
      version == nullptr || version->stop()
          ? nullptr
          : jobs::FindGroup(version->job(), allocation.group());
  if (group == nullptr || allocation.slot() >= group->count() ||
      allocation.version_index() < version->job_create_index()) {
    return say("is not wanted");
  }
  const jobs::Host& host = *tables.FindHost(allocation.host_id());
  if (host.has_drain() && host.drain().deadline_ns() != 0) {
    return say("is on a host that drains with a deadline");
  }
  if (allocation.version_index() == version->index() &&
      !Meets(version->job(), *group, host)) {
    return say("is on a host that its job rules out");
  }
  return "";
}

std::string UnmetOfJob(const jobs::JobTables& tables,
                       const jobs::JobVersion& version) {
  bool lacks_room = false;
  for (const jobs::Group& group : version.job().groups()) {
    if (version.stop()) break;
    std::string unmet = GroupGoal(tables, version, group).Unmet(&lacks_room);
    if (!unmet.empty()) return unmet;
  }
  const std::string& id = version.job().id();
  const bool blocked = !tables.IndexOfJob(id).open.empty();
  if (blocked == lacks_room) return "";
  return absl::StrCat(id, blocked ? " is blocked without a reason"
                                  : " lacks room, and is not blocked");
}

}  // namespace

std::string UnmetGoal(const jobs::JobTables& tables) {
  for (const auto& [id, evaluation] : tables.evaluations()) {
    const bool waits = evaluation.status() == jobs::EVALUATION_STATUS_PENDING ||
                       (jobs::IsOpen(evaluation) &&
                        tables.FindJob(evaluation.job_id()) == nullptr);
    if (!waits) continue;
    return absl::StrCat("evaluation ", id, " of ", evaluation.job_id(), " (",
                        evaluation.trigger(), ") has not ended");
  }
  for (const auto& [id, allocation] : tables.allocations()) {
    std::string unmet = UnmetOfAllocation(tables, allocation);
    if (!unmet.empty()) return unmet;
  }
  for (const auto& [id, job] : tables.jobs()) {
    std::string unmet = UnmetOfJob(tables, *tables.FindCurrent(id));
    if (!unmet.empty()) return unmet;
  }
  for (const auto& [id, host] : tables.hosts()) {
    if (host.has_drain() && tables.IndexOfHost(id).unfinished.empty()) {
      return absl::StrCat("the drain of ", host.facts().name(),
                          " does not end");
    }
  }
  return "";
}

}  // namespace jaco::sim
