#include "jaco/sim/cluster/jobs/containers/volume_model.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/sim/cluster/jobs/mesh/address_rules.h"

namespace jaco::sim {
namespace {

void FindVolumeRows(const jobs::JobTables& tables, const SlotOnNode& at,
                    VolumeUse& use) {
  for (const auto& [id, row] : tables.volumes()) {
    if (row.name() != use.name ||
        row.name_space() != jobs::NamespaceOf(at.job.id()))
      continue;
    if (row.host_id() == at.host.id()) use.row = &row;
    if (use.oldest == nullptr ||
        row.create_index() < use.oldest->create_index())
      use.oldest = &row;
  }
  if (use.request == nullptr || !use.request->sticky()) return;
  // A claim from before a change of `every_node` does not pin all replicas.
  if (at.group.every_node()) return;
  for (const auto& [id, claim] : tables.claims()) {
    if ((claim.job_id() == at.job.id() ||
         claim.job_id() == at.job.parent_id()) &&
        claim.group() == at.group.name() && claim.slot() == at.slot &&
        claim.volume_name() == use.name)
      use.claim = &claim;
  }
}

// A generated volume has either all access modes or only a single writer.
bool HasOneWriter(const VolumeUse& use) {
  return (use.row != nullptr && !use.row->access_modes().empty()) ||
         (use.request != nullptr &&
          use.request->access_mode() == "single-node-single-writer");
}

bool IsVolumeOffered(const VolumeUse& use, const SlotOnNode& at) {
  if (use.claim != nullptr && use.claim->host_id() != at.host.id())
    return false;
  if (use.row != nullptr) {
    const bool wants_many =
        use.request != nullptr &&
        use.request->access_mode() == "single-node-multi-writer";
    return !use.row->deleting() && (!wants_many || !HasOneWriter(use));
  }
  if (use.request == nullptr)
    return use.oldest == nullptr || jobs::IsOnEveryHost(at.job, at.group);
  return absl::c_any_of(at.host.facts().volumes(),
                        [&](const jobs::StaticVolume& volume) {
                          return volume.name() == use.name &&
                                 (!use.writes || !volume.read_only());
                        });
}

bool RunsInPhase(const jobs::Task& task, jobs::Lifecycle::Hook phase) {
  const jobs::Lifecycle& own = task.lifecycle();
  if (own.hook() == jobs::Lifecycle::HOOK_POSTSTART)
    return phase == jobs::Lifecycle::HOOK_NONE;
  return own.sidecar() || own.hook() == phase;
}

}  // namespace

SlotOnNode SlotOf(const jobs::JobTables& tables, const jobs::Allocation& one) {
  return {tables.VersionOf(one).job(), tables.GroupOf(one), one.slot(),
          tables.hosts().at(one.host_id())};
}

std::vector<VolumeUse> VolumeUsesOf(const jobs::JobTables& tables,
                                    const SlotOnNode& at) {
  std::vector<VolumeUse> uses;
  for (const jobs::VolumeRequest& request : at.group.volumes()) {
    uses.push_back({request.source(), !request.read_only(), &request});
    if (request.per_alloc())
      absl::StrAppend(&uses.back().name, "[", at.slot, "]");
  }
  for (const jobs::Mount& mount : at.group.tasks(0).container().mounts()) {
    if (mount.kind() != jobs::Mount::KIND_VOLUME) continue;
    const std::string stem = mount.source().substr(0, mount.source().find('$'));
    uses.push_back({stem == mount.source() ? stem : absl::StrCat(stem, at.slot),
                    !mount.read_only()});
  }
  for (VolumeUse& use : uses) FindVolumeRows(tables, at, use);
  return uses;
}

bool SupportsGroup(const jobs::Job& job, const jobs::Group& group,
                   const jobs::Host& host) {
  const jobs::HostFacts& facts = host.facts();
  const auto lacks = [&facts](absl::string_view name) {
    const std::string* value = jobs::FindValue(facts.attributes(), name);
    return value == nullptr || *value == "false";
  };
  // The class repeats the pool, which rows do not have before an upgrade.
  const std::string pool = facts.node_class() == "edge" ? "edge" : "";
  if (job.node_pool() != "all" && job.node_pool() != pool) return false;
  for (const jobs::Port& port : group.ports()) {
    if (!port.host_network().empty() && facts.networks().empty()) return false;
  }
  if (lacks(jobs::kHasVault) &&
      absl::c_any_of(group.tasks(),
                     [](const jobs::Task& task) { return task.has_vault(); }))
    return false;
  if (group.tasks(0).driver() != "docker") return true;
  if (!group.tasks(0).devices().empty() &&
      (lacks(jobs::kAllowsPrivileged) ||
       !OffersDevices(group, facts.devices())))
    return false;
  const jobs::Container& container = group.tasks(0).container();
  for (const jobs::Mount& mount : container.mounts()) {
    if (mount.source().starts_with('/') && lacks(jobs::kAllowsHostPaths))
      return false;
  }
  if (container.privileged() && lacks(jobs::kAllowsPrivileged)) return false;
  if (group.network().mode() == "mesh") return CanRunMeshTasks(host);
  return container.network_mode() == "host" || !lacks(jobs::kHasBridge);
}

bool OffersVolumes(const jobs::JobTables& tables, const SlotOnNode& at) {
  return absl::c_all_of(VolumeUsesOf(tables, at), [&at](const VolumeUse& use) {
    return IsVolumeOffered(use, at);
  });
}

bool AreRivalWriters(const jobs::JobTables& tables, const SlotOnNode& a,
                     const SlotOnNode& b) {
  if (&a.host != &b.host) return false;
  for (const VolumeUse& one : VolumeUsesOf(tables, a)) {
    for (const VolumeUse& other : VolumeUsesOf(tables, b)) {
      if (one.name == other.name && one.row == other.row && one.writes &&
          other.writes && (HasOneWriter(one) || HasOneWriter(other)))
        return true;
    }
  }
  return false;
}

bool OffersDevices(
    const jobs::Group& group,
    const google::protobuf::RepeatedPtrField<jobs::DeviceGroup>& devices,
    const std::set<std::string>& taken) {
  if (group.tasks(0).devices().empty()) return true;
  const jobs::DeviceRequest& request = group.tasks(0).devices(0);
  for (const jobs::DeviceGroup& one : devices) {
    if (request.name().ends_with("/large") && one.model() != "large") continue;
    uint32_t free = 0;
    for (const std::string& name : one.instances())
      free += taken.contains(name) ? 0 : 1;
    if (free >= request.count()) return true;
  }
  return false;
}

std::set<std::string> DeviceNamesOf(const jobs::Allocation& one) {
  std::set<std::string> names;
  for (const jobs::DeviceGroup& group : one.devices())
    names.insert(group.instances().begin(), group.instances().end());
  return names;
}

jobs::Resources PredictResources(const jobs::Group& group,
                                 const jobs::Host& host) {
  jobs::Resources peak;
  peak.set_disk_mb(group.disk_mb());
  peak.set_cores(group.tasks(0).cores());
  const uint64_t reserved_mhz = peak.cores() == 0
                                    ? 0
                                    : host.facts().capacity().cpu_mhz() /
                                          host.facts().cores() * peak.cores();
  for (const auto phase :
       {jobs::Lifecycle::HOOK_PRESTART, jobs::Lifecycle::HOOK_NONE,
        jobs::Lifecycle::HOOK_POSTSTOP}) {
    uint64_t cpu_mhz = reserved_mhz;
    uint64_t memory_mb = 0;
    for (const jobs::Task& task : group.tasks()) {
      if (!RunsInPhase(task, phase)) continue;
      cpu_mhz += task.cpu_mhz();
      memory_mb += task.memory_mb();
    }
    peak.set_cpu_mhz(std::max(peak.cpu_mhz(), cpu_mhz));
    peak.set_memory_mb(std::max(peak.memory_mb(), memory_mb));
  }
  return peak;
}

}  // namespace jaco::sim
