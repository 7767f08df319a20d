#include "jaco/jobs/scheduler/volume_moves.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/teams.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// Slots of a group that mount the same volumes.
struct VolumeUse {
  const Job* job = nullptr;
  const Group* group = nullptr;
  uint32_t count = 0;
  std::set<std::string> names;
};

void AddVolumeUses(const Job& job, bool is_stopped,
                   std::vector<VolumeUse>& uses) {
  for (const Group& group : job.groups()) {
    const uint32_t slots =
        VolumesDependOnSlot(group) ? std::max(group.count(), 1U) : 1;
    for (uint32_t slot = 0; slot < slots; ++slot) {
      VolumeUse use{&job, &group, is_stopped ? 0 : group.count() / slots, {}};
      for (const VolumeBinding& one : WantedVolumes(group, slot))
        use.names.insert(one.name());
      if (!use.names.empty()) uses.push_back(std::move(use));
    }
  }
}

std::vector<VolumeUse> VolumeUsesIn(const JobTables& tables,
                                    const std::string& name_space) {
  std::vector<VolumeUse> uses;
  for (const auto& [id, record] : tables.jobs()) {
    const JobVersion* version =
        NamespaceOf(id) == name_space && record.parent_id().empty()
            ? tables.FindCurrent(id)
            : nullptr;
    if (version == nullptr) continue;
    AddVolumeUses(version->job(), version->stop(), uses);
  }
  return uses;
}

std::vector<VolumeUse> UsesOfVolumes(
    const JobTables& tables, const std::vector<const Volume*>& volumes) {
  std::vector<VolumeUse> uses =
      VolumeUsesIn(tables, volumes.front()->name_space());
  std::erase_if(uses, [&](const VolumeUse& use) {
    return absl::c_none_of(volumes, [&](const Volume* one) {
      return use.names.contains(one->name());
    });
  });
  return uses;
}

std::string WhyHostCannotStore(const Host& host) {
  const std::string why = VolumeDiskErrorOf(host);
  return why.empty() ? "" : absl::StrCat("cannot store volumes (", why, ")");
}

std::string WhyHostCannotRun(const std::vector<VolumeUse>& uses,
                             const HostIndex& index) {
  const Host& host = *index.host;
  if (std::string why = WhyHostCannotStore(host); !why.empty()) return why;
  Reservation all;
  for (const VolumeUse& use : uses) {
    const std::string why = IsInDatacenters(*use.job, host)
                                ? FirstUnmet(*use.job, *use.group, host)
                                : "another datacenter or pool";
    if (!why.empty())
      return absl::StrCat("cannot run ", JobLabel(use.job->id()), ".",
                          use.group->name(), " (", why, ")");
    all.usage.Add(ResourcesOn(host.facts(), ResourcesOf(*use.group)),
                  use.count);
    for (const Port& port : use.group->ports()) {
      if (index.ports.contains(port.number()))
        return absl::StrCat("already uses port ", port.number());
    }
  }
  const auto lacking = FreeCapacity(index, &all, {}).Lacks(Resources());
  return lacking.empty() ? "" : absl::StrCat("lacks ", lacking);
}

// Returns data that the group would leave behind, or an empty string.
std::string OtherDataOf(const VolumeUse& use, const Host* host) {
  for (const std::string& name : use.names) {
    if (name.ends_with(".host-paths")) return "paths of its node";
    if (host != nullptr && FindStaticVolume(host->facts(), name) != nullptr)
      return "the static volume " + name;
  }
  for (const std::string& path : WrittenHostPaths(*use.group)) {
    if (path != "/etc/localtime" && path != "/etc/timezone")
      return "the node's path " + path;
  }
  return IsOnEveryHost(*use.job, *use.group) ? "a volume on every node" : "";
}

// Returns the uses that must be on the node of the volume `name`.
std::vector<VolumeUse> ConnectedUses(std::vector<VolumeUse> uses,
                                     const std::string& name) {
  constexpr size_t kNamesMax = 256;
  std::vector<VolumeUse> connected;
  std::vector<std::string> names = {name};
  std::set<std::string> seen = {name};
  for (size_t next = 0; next < names.size(); ++next) {
    for (VolumeUse& use : uses) {
      if (!use.names.contains(names[next])) continue;
      connected.push_back(use);
      for (const std::string& other : std::exchange(use.names, {})) {
        if (seen.insert(other).second && names.size() < kNamesMax)
          names.push_back(other);
      }
    }
  }
  return connected;
}

// Returns a ready node that has data of `uses`, or an empty string.
std::string HostWithDataOf(const JobTables& tables,
                           const std::vector<VolumeUse>& uses) {
  for (const VolumeUse& use : uses) {
    if (IsOnEveryHost(*use.job, *use.group)) continue;
    for (const std::string& name : use.names) {
      for (const auto& [id, row] :
           tables.VolumesNamed(NamespaceOf(use.job->id()), name)) {
        if (IsHostReady(tables, id)) return id;
      }
    }
    for (const auto& [key, slot] :
         tables.IndexOfGroup(use.job->id(), use.group->name()).slots) {
      const Allocation& last = *slot.allocation;
      if (IsHostReady(tables, last.host_id()) &&
          !InheritedPath(tables, last, *use.group).empty())
        return last.host_id();
    }
  }
  return "";
}

bool HostHasRepository(const JobTables& tables, const Host& host) {
  for (const auto& [name, repository] : tables.repositories()) {
    if (repository.host_id() == host.id()) return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<std::string> ChooseImportHost(const JobTables& tables,
                                             const Volume& volume,
                                             const Job* job) {
  for (const auto& [id, row] :
       tables.VolumesNamed(volume.name_space(), volume.name())) {
    if (IsHostReady(tables, id)) return id;
  }
  std::vector<VolumeUse> all;
  if (job != nullptr) AddVolumeUses(*job, /*is_stopped=*/false, all);
  const std::vector<VolumeUse> uses = ConnectedUses(
      job != nullptr ? all : VolumeUsesIn(tables, volume.name_space()),
      volume.name());
  if (std::string id = HostWithDataOf(tables, uses); !id.empty()) return id;
  const std::string home = HostWithDataOf(tables, all);
  std::string chosen, why = "no node is ready";
  for (const HostRank& rank : tables.index().by_load) {
    const Host& host = *rank.index->host;
    if (!HasLevel10Agent(host) || (!chosen.empty() && host.id() != home))
      continue;
    std::string unmet = uses.empty() ? WhyHostCannotStore(host)
                                     : WhyHostCannotRun(uses, *rank.index);
    if (unmet.empty() && uses.empty())
      unmet = WhyPoolIsWrong(tables, volume.name_space(), host,
                             /*is_named=*/false);
    if (unmet.empty()) chosen = host.id();
    why = absl::StrCat(host.facts().name(), " ", unmet);
  }
  // The replicas that will be replaced may hold the capacity and the ports.
  for (const VolumeUse& use : uses) {
    for (const auto& [key, slot] :
         tables.IndexOfGroup(use.job->id(), use.group->name()).slots) {
      if (chosen.empty() && IsLive(*slot.allocation))
        chosen = slot.allocation->host_id();
    }
  }
  if (!chosen.empty()) return chosen;
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("no node can take volume \"", volume.name(), "\"; ", why));
}

std::vector<const Volume*> ConnectedVolumes(const JobTables& tables,
                                            const Volume& volume) {
  std::vector<VolumeUse> uses = VolumeUsesIn(tables, volume.name_space());
  std::vector<const Volume*> connected = {&volume};
  std::set<std::string> seen = {volume.name()};
  for (size_t next = 0; next < connected.size(); ++next) {
    for (VolumeUse& use : uses) {
      if (!use.names.contains(connected[next]->name())) continue;
      for (const std::string& name : std::exchange(use.names, {})) {
        const VolumesByHost& rows =
            tables.VolumesNamed(volume.name_space(), name);
        const auto row = rows.find(volume.host_id());
        if (row != rows.end() && seen.insert(name).second)
          connected.push_back(row->second);
      }
    }
  }
  return connected;
}

bool HasPreBackupAction(const JobTables& tables, const Volume& volume) {
  for (const VolumeUse& use : UsesOfVolumes(tables, {&volume})) {
    for (const Task& task : use.group->tasks()) {
      for (const Action& action : task.actions()) {
        if (use.count > 0 && action.name() == kPreBackupAction) return true;
      }
    }
  }
  return false;
}

absl::StatusOr<std::string> ChooseCopyHost(
    const JobTables& tables, const std::vector<const Volume*>& volumes,
    const std::string& host_id, const std::string& apart_from) {
  constexpr int kReasonsMax = 3;
  const std::vector<VolumeUse> uses = UsesOfVolumes(tables, volumes);
  const absl::string_view avoided_zone = ZoneOf(tables.FindHost(apart_from));
  std::string text;
  std::map<int, std::string> by_drawback;  // The least loaded node for each.
  int reasons = 0;
  for (const HostRank& rank : tables.index().by_load) {
    const Host& host = *rank.index->host;
    if (!host_id.empty() && host_id != host.id()) continue;
    std::string why = HasLevel10Agent(host)
                          ? WhyHostCannotRun(uses, *rank.index)
                          : "has an agent that is too old";
    if (why.empty() && uses.empty())
      why = WhyPoolIsWrong(tables, volumes.front()->name_space(), host,
                           /*is_named=*/!host_id.empty());
    for (const Volume* one : volumes) {
      if (tables.VolumesNamed(one->name_space(), one->name())
              .contains(host.id()))
        why = "already has volume " + one->name();
    }
    if (why.empty()) {
      // The standby would swap places, which keeps a drained node in use.
      const bool is_shared = HostHasRepository(tables, host) ||
                             host.id() == volumes.front()->standby().host_id();
      const bool is_near =
          !avoided_zone.empty() && ZoneOf(&host) == avoided_zone;
      if (!is_shared && !is_near) return host.id();
      by_drawback.try_emplace(2 * int{is_near} + int{is_shared}, host.id());
      continue;
    }
    // The volume's own node is no candidate unless the operator names it.
    if (host_id.empty() && !volumes.front()->id().empty() &&
        host.id() == volumes.front()->host_id())
      continue;
    if (++reasons <= kReasonsMax)
      absl::StrAppend(&text, "; ", host.facts().name(), " ", why);
  }
  if (!by_drawback.empty()) return by_drawback.begin()->second;
  if (text.empty() && !host_id.empty())
    text = absl::StrCat("; ", HostNameOf(tables, host_id),
                        " is down or ineligible");
  if (text.empty()) text = "; no other node is ready and eligible";
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("no node can take volume \"",
                                volumes.front()->name(), "\"", text));
}

absl::StatusOr<VolumeStart> PlanMove(const JobTables& tables,
                                     const Volume& volume,
                                     const std::string& host_id) {
  const std::vector<const Volume*> volumes = ConnectedVolumes(tables, volume);
  for (const VolumeUse& use : UsesOfVolumes(tables, volumes)) {
    const std::string data =
        OtherDataOf(use, tables.FindHost(volume.host_id()));
    if (data.empty()) continue;
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("volume \"", volume.name(), "\" cannot move, because ",
                     JobLabel(use.job->id()), ".", use.group->name(), " uses ",
                     data));
  }
  const auto host =
      ChooseCopyHost(tables, volumes, host_id, volume.standby().host_id());
  if (!host.ok()) return host.status();
  VolumeStart start;
  start.set_kind(COPY_KIND_MOVE);
  start.set_name_space(volume.name_space());
  start.set_host_id(*host);
  for (const Volume* one : volumes) start.add_items()->set_id(one->id());
  return start;
}

}  // namespace jaco::jobs
