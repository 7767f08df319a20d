#include "jaco/jobs/scheduler/preemption.h"

#include <algorithm>
#include <cstddef>
#include <tuple>

#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

struct PreemptionCandidate {
  uint32_t priority = 0;  // 0 if the allocation is already stopping.
  uint64_t distance = 0;
  const Allocation* allocation = nullptr;
};

uint64_t Gap(uint64_t a, uint64_t b) { return a > b ? a - b : b - a; }

std::vector<PreemptionCandidate> PreemptionCandidatesOn(
    const HostIndex& host, const Job& job, const Resources& wanted,
    absl::Span<const Allocation* const> predecessors, const Round& round) {
  std::vector<PreemptionCandidate> prey;
  for (const auto& [serial, one] : host.unfinished) {
    if (std::count(predecessors.begin(), predecessors.end(), one) > 0) continue;
    const bool leaves = round.IsLeaving(*one);
    if (!leaves && !MayPreempt(round.tables(), job, *one)) continue;
    prey.push_back(
        {leaves ? 0 : round.tables().VersionOf(*one).job().priority(),
         Gap(one->resources().cpu_mhz(), wanted.cpu_mhz()) +
             Gap(one->resources().memory_mb(), wanted.memory_mb()),
         one});
  }
  std::stable_sort(
      prey.begin(), prey.end(),
      [](const PreemptionCandidate& a, const PreemptionCandidate& b) {
        return std::tie(a.priority, a.distance) <
               std::tie(b.priority, b.distance);
      });
  return prey;
}

}  // namespace

std::optional<Eviction> EvictionOn(
    const HostIndex& host, const Job& job, const Group& group,
    absl::Span<const Allocation* const> predecessors, Round& round) {
  const Resources wanted = ResourcesOf(group);
  std::vector<PreemptionCandidate> prey =
      PreemptionCandidatesOn(host, job, wanted, predecessors, round);
  round.CountEffort(host.unfinished.size());
  // Returns true if evicting the first `count` candidates, except the one at
  // index `spared`, frees enough resources.
  const auto suffice = [&](size_t count, size_t spared = SIZE_MAX) {
    std::vector<const Allocation*> gone(predecessors.begin(),
                                        predecessors.end());
    for (size_t i = 0; i < count; ++i) {
      if (i != spared) gone.push_back(prey[i].allocation);
    }
    const FreeCapacity capacity(host, round.ReservationOf(host), gone);
    return capacity.Lacks(wanted).empty() &&
           ChooseDevices(group, host.host->facts(),
                         capacity.TakenDevices(group))
                   .unmet == nullptr &&
           std::all_of(group.ports().begin(), group.ports().end(),
                       [&](const Port& port) {
                         return port.number() == 0 ||
                                capacity.IsFree(port.number());
                       });
  };
  if (!suffice(prey.size())) return std::nullopt;
  size_t needed = 0;
  while (!suffice(needed)) ++needed;
  prey.resize(needed);
  Eviction eviction;
  for (size_t i = needed; i-- > 0;) {
    if (suffice(prey.size(), i)) {
      prey.erase(prey.begin() + static_cast<std::ptrdiff_t>(i));
      continue;
    }
    eviction.leaving.push_back(prey[i].allocation);
    eviction.victims += prey[i].priority == 0 ? 0 : 1;
    eviction.top_priority = std::max(eviction.top_priority, prey[i].priority);
  }
  return eviction;
}

}  // namespace jaco::jobs
