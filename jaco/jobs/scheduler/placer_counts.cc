// The part of `Placer` that counts the group's allocations for preferences and
// zones.

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {

bool Placer::Leave(const Allocation& allocation) {
  const Host* host = round_.tables().FindHost(allocation.host_id());
  if ((preferences_.empty() && ZoneOf(host).empty()) ||
      !left_.insert(allocation.serial()).second)
    return false;
  Count(*host, -1);
  return true;
}

void Placer::Return(const Allocation& allocation) {
  left_.erase(allocation.serial());
  Count(*round_.tables().FindHost(allocation.host_id()), 1);
}

void Placer::Count(const Host& host, int change) {
  preferences_.Count(host, change);
  const absl::string_view zone = ZoneOf(&host);
  if (!zone.empty()) OfZones()[zone] += change;
}

ValueCounts& Placer::OfZones() const {
  if (of_zones_.has_value()) return *of_zones_;
  ValueCounts& counts = of_zones_.emplace();
  for (const auto& [key, entry] : IndexOfGroup().slots) {
    if (IsLive(*entry.allocation)) ++counts[ZoneOf(entry.host->host)];
  }
  return counts;
}

Placer::Crowding Placer::CrowdingOf(absl::string_view zone, int on_node) const {
  const int in_zone = zone.empty() ? on_node : OfZones()[zone];
  return {in_zone > 0, on_node, in_zone};
}

}  // namespace jaco::jobs
