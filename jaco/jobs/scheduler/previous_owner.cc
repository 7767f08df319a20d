#include "jaco/jobs/scheduler/previous_owner.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

using Places = std::set<std::string>;

// Returns the paths that the slot writes when it runs, and the names of its
// `volume` blocks' sources.
Places WantedPlaces(const Group& group, uint32_t slot) {
  Places places = WrittenDataPaths(group);
  for (const VolumeBinding& wanted : WantedVolumes(group, slot)) {
    if (!wanted.request().empty() && !wanted.read_only())
      places.insert(wanted.name());
  }
  return places;
}

// A group that is null or scaled to 0 writes nothing.
Places WrittenPlaces(const Group* group, uint32_t slot) {
  if (group == nullptr || group->count() == 0) return {};
  return WantedPlaces(*group, slot);
}

Places Without(Places places, const Group* group, uint32_t slot) {
  for (const std::string& place : WrittenPlaces(group, slot))
    places.erase(place);
  return places;
}

// Replaces the names by the paths of the node's static volumes. Drops the names
// of dynamic volumes, which keep their users on their node anyway.
Places PathsOn(const Host& host, const Places& places) {
  Places paths;
  for (const std::string& place : places) {
    if (place.starts_with('/')) paths.insert(place);
  }
  for (const StaticVolume& volume : host.facts().volumes()) {
    if (places.contains(volume.name()))
      paths.insert(WithoutDots(volume.path()));
  }
  return paths;
}

// Returns a path that `other` gives up in `job` and that is `wanted`, or "".
std::string PathGivenUp(const JobTables& tables, const Job& job,
                        const Allocation& other, const Places& wanted) {
  const Host* host = tables.FindHost(other.host_id());
  if (host == nullptr) return "";
  const auto paths_of = [&](const Group* group) {
    return PathsOn(*host, WrittenPlaces(group, other.slot()));
  };
  const Places taken = PathsOn(*host, wanted);
  for (const std::string& path : paths_of(&tables.GroupOf(other))) {
    if (HasOverlap(taken, path) &&
        !HasOverlap(paths_of(FindGroup(job, other.group())), path))
      return path;
  }
  return "";
}

// An allocation that has never started a task has written nothing.
bool HasOlderData(const Allocation& a, const Allocation& b) {
  return std::pair(HasRun(a), a.create_index()) <
         std::pair(HasRun(b), b.create_index());
}

}  // namespace

bool HasRun(const Allocation& allocation) {
  return std::ranges::any_of(allocation.tasks(), [](const TaskState& task) {
    return task.start_unix_ms() != 0;
  });
}

std::optional<PreviousOwner> FindPreviousOwner(const JobTables& tables,
                                               const Job& job,
                                               const Group& group,
                                               uint32_t slot) {
  const Places wanted = WantedPlaces(group, slot);
  if (wanted.empty()) return std::nullopt;
  const auto own = tables.AllocationsIn(job.id(), group.name(), slot);
  const Allocation* last = nullptr;
  for (const Allocation* one : own) {
    if (last == nullptr || !HasOlderData(*one, *last)) last = one;
  }
  const Places unused =
      last == nullptr ? wanted : Without(wanted, &tables.GroupOf(*last), slot);
  // This keeps an ordinary update from looking at every other group.
  if (unused.empty() && IsLive(*last) && HasRun(*last)) return std::nullopt;
  std::optional<PreviousOwner> owner;
  for (const auto& [name, index] : tables.IndexOfJob(job.id()).groups) {
    if (name == group.name()) continue;
    for (const Allocation* other : tables.AllocationsIn(job.id(), name, slot)) {
      if (owner && HasOlderData(*other, *owner->allocation)) continue;
      const bool is_older =
          last != nullptr && (HasOlderData(*other, *last) ||
                              other->version_index() == last->version_index());
      if (is_older && unused.empty()) continue;
      const Places taken = Without(
          is_older ? unused : wanted,
          FindGroup(tables.VersionOf(*other).job(), group.name()), slot);
      if (taken.empty()) continue;
      const std::string path = PathGivenUp(tables, job, *other, taken);
      if (!path.empty()) owner = {other, path};
    }
  }
  return owner;
}

std::vector<const Group*> NewOwners(const JobTables& tables, const Job& job,
                                    const Allocation& allocation) {
  const uint32_t slot = allocation.slot();
  const Places given_up =
      Without(WrittenPlaces(&tables.GroupOf(allocation), slot),
              FindGroup(job, allocation.group()), slot);
  std::vector<const Group*> owners;
  if (given_up.empty()) return owners;
  const Job& before = tables.VersionOf(allocation).job();
  std::vector<const Group*> scaled_down;
  for (const Group& group : job.groups()) {
    if (group.name() == allocation.group()) continue;
    const Places taken = Without(WantedPlaces(group, slot),
                                 FindGroup(before, group.name()), slot);
    if (!PathGivenUp(tables, job, allocation, taken).empty())
      (slot < group.count() ? owners : scaled_down).push_back(&group);
  }
  return owners.empty() ? scaled_down : owners;
}

bool AwaitsNewOwner(const JobTables& tables, const Allocation& allocation) {
  const JobVersion* current = tables.FindCurrent(allocation.job_id());
  if (current == nullptr || !HasRun(allocation)) return false;
  const Job& job = current->job();
  return std::ranges::any_of(
      NewOwners(tables, job, allocation), [&](const Group* group) {
        if (IsOnEveryHost(job, *group)) return false;
        const auto owner =
            FindPreviousOwner(tables, job, *group, allocation.slot());
        return owner && owner->allocation == &allocation;
      });
}

}  // namespace jaco::jobs
