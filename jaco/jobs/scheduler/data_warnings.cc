#include "jaco/jobs/scheduler/data_warnings.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/scheduler/previous_owner.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

constexpr size_t kPlanWarningsMax = 64;

// What takes the place of a live allocation.
struct Successor {
  const Group* group = nullptr;  // Null if the allocation only stops.
  bool moves = false;
  bool is_canary = false;
  bool has_stand_in = false;
  bool has_same_containers = false;
  bool takes_volumes = false;  // True if the volumes move with it.
};

std::string GroupLabel(const Allocation& allocation) {
  return absl::StrCat("Group \"", allocation.group(), "\" of job \"",
                      JobLabel(allocation.job_id()), "\" ");
}

bool KeepsVolume(const JobTables& tables, const Successor& next,
                 const Allocation& allocation, const VolumeBinding& binding) {
  // A move, a restore or a promotion has put another copy into use.
  const Volume* row = tables.FindVolume(binding.id());
  const bool is_replaced =
      !binding.id().empty() &&
      (row == nullptr || row->state() == VOLUME_STATE_RETIRED);
  return next.group != nullptr &&
         (!next.moves || next.takes_volumes || is_replaced) &&
         absl::c_any_of(WantedVolumes(*next.group, allocation.slot()),
                        [&](const VolumeBinding& wanted) {
                          return wanted.name() == binding.name();
                        });
}

// Returns why a sticky disk is not passed on, or null if it is.
const char* WhyDiskIsLost(const Successor& next) {
  if (next.group == nullptr) return "the allocation is not replaced";
  if (!HasStickyDisk(*next.group))
    return "the new version's disk is not sticky";
  if (next.is_canary) return "a canary starts with an empty disk";
  return next.moves && !next.group->migrate_disk()
             ? "ephemeral_disk does not set migrate = true"
             : nullptr;
}

bool HasImageButNoShare(const Task& task) {
  return !task.image().empty() &&
         absl::c_none_of(task.container().mounts(), [](const Mount& mount) {
           return mount.kind() == Mount::KIND_FILE_SYSTEM && !mount.read_only();
         });
}

void WarnAboutData(const JobTables& tables, const Allocation& allocation,
                   const Successor& next, std::set<std::string>& warnings) {
  const Group& group = tables.GroupOf(allocation);
  const std::string& node =
      tables.FindHost(allocation.host_id())->facts().name();
  const auto warn = [&](const auto&... words) {
    warnings.insert(absl::StrCat(GroupLabel(allocation), words..., "."));
  };
  for (const VolumeBinding& binding : allocation.volumes()) {
    if (binding.read_only() || KeepsVolume(tables, next, allocation, binding))
      continue;
    warn("leaves the data of volume \"", binding.name(), "\" behind on node ",
         node);
  }
  for (const std::string& path : WrittenHostPaths(group)) {
    if (next.moves) warn("leaves the data in ", path, " behind on node ", node);
  }
  if (HasStickyDisk(group) && WhyDiskIsLost(next) != nullptr) {
    warn("leaves the data of its sticky disk behind on node ", node,
         ", where it will be discarded: ", WhyDiskIsLost(next));
  }
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (!LooksLikeNamedVolume(task, mount)) continue;
      warn("loses the data in ", mount.target(), ", because \"", mount.source(),
           "\" is a directory of the allocation and not a named volume");
    }
  }
  const bool inherits = next.group != nullptr && !next.moves &&
                        !InheritedPath(tables, allocation, *next.group).empty();
  if (group.durable()) {
    // As in Docker, those files are expected to last until an update.
    if (next.moves) {
      warn(
          "gets new containers on another node, so files outside its volumes "
          "will be lost");
    } else if (next.has_stand_in) {
      warn(
          "keeps its containers, but not the files of the canary that serves "
          "while they restart");
    } else if (!KeepsData(group) && !inherits &&
               (next.is_canary || !next.has_same_containers)) {
      warn(
          "has no volume, so the files in its present containers will be lost");
    }
  } else if (!KeepsData(group) && !inherits &&
             absl::c_any_of(group.tasks(), HasImageButNoShare)) {
    warn(
        "has no volume or sticky disk, so any data that its containers wrote "
        "will be lost");
  }
}

void WarnIfHandoverMisses(const JobTables& tables, const Job& job,
                          const Placement& placement,
                          std::set<std::string>& warnings) {
  const Group& group = job.groups(static_cast<int>(placement.group()));
  if (IsOnEveryHost(job, group)) return;
  const auto owner = FindPreviousOwner(tables, job, group, placement.slot());
  if (!owner || owner->allocation->host_id() == placement.host_id()) return;
  const Host& host = *tables.FindHost(owner->allocation->host_id());
  warnings.insert(
      absl::StrCat("Group \"", group.name(), "\" of job \"", JobLabel(job.id()),
                   "\" starts on another node, without the data that group \"",
                   owner->allocation->group(), "\" has in ", owner->path,
                   " on node ", host.facts().name(), "."));
}

bool HasVolumesElsewhere(const JobTables& tables,
                         const Allocation& allocation) {
  const Job& job = tables.VersionOf(allocation).job();
  const Group& group = tables.GroupOf(allocation);
  return absl::c_any_of(tables.index().by_load, [&](const HostRank& rank) {
    const Host& host = *rank.index->host;
    return host.id() != allocation.host_id() &&
           BindVolumes(tables, job, group, allocation.slot(), host)
               .unmet.empty();
  });
}

// Static volumes and paths of the node stay where they are.
bool HasMovableVolumes(const Allocation& allocation) {
  return absl::c_none_of(allocation.volumes(), [](const VolumeBinding& one) {
    return one.id().empty() || one.name().ends_with(".host-paths");
  });
}

std::string CannotMove(const Allocation& allocation) {
  std::string names;
  for (const VolumeBinding& binding : allocation.volumes()) {
    absl::StrAppend(&names, names.empty() ? "\"" : ", \"", binding.name(),
                    "\"");
  }
  return absl::StrCat(
      GroupLabel(allocation),
      "cannot move, because its data stays on this node in volume ", names,
      ". It stops at the drain's deadline and waits until the node is eligible "
      "again.",
      HasMovableVolumes(allocation)
          ? " A drain with --move-volumes moves it with its data."
          : "");
}

}  // namespace

std::vector<std::string> PlanWarnings(const JobTables& tables, const Job& job,
                                      const Plan& plan) {
  std::set<std::string> warnings;
  for (const Stop& stop : plan.stops()) {
    const Allocation& stopped = *tables.FindAllocation(stop.id());
    if (!IsServiceCanary(stopped)) WarnAboutData(tables, stopped, {}, warnings);
  }
  std::map<std::pair<uint64_t, uint32_t>, bool>
      compared;  // By version and group.
  for (const Placement& placement : plan.placements()) {
    WarnIfHandoverMisses(tables, job, placement, warnings);
    const Allocation* previous = tables.FindAllocation(placement.previous_id());
    if (previous == nullptr || IsServiceCanary(*previous) ||
        tables.FindHost(previous->host_id()) == nullptr ||
        (!IsLive(*previous) && !KeepsData(tables.GroupOf(*previous)))) {
      continue;
    }
    const Group& group = job.groups(static_cast<int>(placement.group()));
    const auto [same, is_new] =
        compared.try_emplace({previous->version_index(), placement.group()});
    if (is_new && group.durable())
      same->second = HasSameContainers(tables.VersionOf(*previous).job(), job,
                                       group.name());
    const bool is_canary = previous->host_seat() == 0 &&
                           placement.cause() == CAUSE_UPDATE &&
                           placement.slot() < group.update().canaries();
    WarnAboutData(
        tables, *previous,
        {.group = &group,
         .moves = placement.host_id() != previous->host_id(),
         .is_canary = is_canary,
         .has_stand_in = is_canary && OutlastsItsCanary(tables, *previous, job),
         .has_same_containers = same->second},
        warnings);
  }
  std::vector<std::string> list(warnings.begin(), warnings.end());
  if (list.size() > kPlanWarningsMax) {
    list.resize(kPlanWarningsMax);
    list.push_back(absl::StrCat("Further warnings about data: ",
                                warnings.size() - kPlanWarningsMax, "."));
  }
  return list;
}

std::vector<DrainWarning> DrainWarnings(const JobTables& tables,
                                        const std::string& host_id,
                                        bool moves_volumes) {
  std::vector<DrainWarning> list;
  std::set<std::string> seen;
  for (const auto& [serial, one] : tables.IndexOfHost(host_id).unfinished) {
    // A job that runs on every node returns to its data.
    if (!IsLive(*one) || one->host_seat() != 0) continue;
    std::set<std::string> warnings;
    const bool takes_volumes = moves_volumes && HasMovableVolumes(*one);
    if (takes_volumes || one->volumes().empty() ||
        HasVolumesElsewhere(tables, *one)) {
      WarnAboutData(tables, *one,
                    {.group = &tables.GroupOf(*one),
                     .moves = true,
                     .takes_volumes = takes_volumes},
                    warnings);
    } else {
      warnings.insert(CannotMove(*one));
    }
    for (const std::string& text : warnings) {
      if (seen.insert(text).second) list.push_back({one->job_id(), text});
    }
  }
  return list;
}

}  // namespace jaco::jobs
