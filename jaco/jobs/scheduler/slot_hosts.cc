#include "jaco/jobs/scheduler/slot_hosts.h"

#include <vector>

#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {

std::optional<SlotHosts::Ids> SlotHosts::Of(uint32_t slot) {
  const std::vector<VolumeBinding> wanted = WantedVolumes(group_, slot);
  auto binding = wanted.begin();
  for (const VolumeRequest& request : group_.volumes()) {
    const std::string& name = (binding++)->name();
    const VolumeClaim* claim =
        round_.tables().FindClaim(ClaimFor(job_, group_, slot, name).id());
    if (request.sticky() && claim != nullptr) return Ids{claim->host_id()};
    if (!request.per_alloc()) continue;
    Ids ids = WithStaticVolume(name);
    ids.merge(WithRow(name));
    return ids;
  }
  for (; binding != wanted.end(); ++binding) {
    if (auto ids = OfNamedVolume(binding->name())) return ids;
  }
  return std::nullopt;
}

std::optional<SlotHosts::Ids> SlotHosts::OfNamedVolume(
    const std::string& name) {
  Ids ids = WithRow(name);
  if (!ids.empty()) return ids;
  const PlannedVolumes& planned = round_.planned_volumes();
  const auto plan = planned.find(JobKey(NamespaceOf(job_.id()), name));
  if (plan != planned.end()) return Ids{plan->second};
  if (WithStaticVolume(name).empty()) return std::nullopt;
  // A static volume of that name rules out nodes that other slots may use.
  for (const auto& [id, host] : round_.tables().hosts()) ids.insert(id);
  return ids;
}

SlotHosts::Ids SlotHosts::WithRow(const std::string& name) const {
  Ids ids;
  for (const auto& [host_id, volume] :
       round_.tables().VolumesNamed(NamespaceOf(job_.id()), name)) {
    ids.insert(host_id);
  }
  return ids;
}

const SlotHosts::Ids& SlotHosts::WithStaticVolume(const std::string& name) {
  if (static_.has_value()) return (*static_)[name];
  std::map<std::string, Ids>& by_name = static_.emplace();
  for (const auto& [id, host] : round_.tables().hosts()) {
    for (const StaticVolume& volume : host.facts().volumes()) {
      by_name[volume.name()].insert(id);
    }
  }
  return by_name[name];
}

}  // namespace jaco::jobs
