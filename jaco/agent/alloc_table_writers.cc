// Keeps an allocation from writing to data that another one has yet to give up.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "jaco/agent/alloc_table.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::agent {
namespace {

// The job of an assignment has only the allocation's group.
const std::string& GroupNameOf(const jobs::Assignment& assignment) {
  return assignment.job().groups(0).name();
}

// Returns a named volume that both write, or an empty string.
std::string CommonVolume(const jobs::Assignment& previous,
                         const jobs::Assignment& next) {
  for (const jobs::VolumeBinding& wanted : next.volumes()) {
    if (wanted.read_only() || wanted.mount_source().empty()) continue;
    for (const jobs::VolumeBinding& held : previous.volumes()) {
      if (!held.read_only() && held.id() == wanted.id()) return wanted.name();
    }
  }
  return "";
}

// The paths of the node in the versions of two allocations of one job.
struct PathHandover {
  PathHandover(const jobs::Assignment& giver, const jobs::Assignment& taker,
               const jobs::HostFacts& node)
      : from(GroupNameOf(giver)),
        to(GroupNameOf(taker)),
        before(PathsOf(giver, node)),
        after(PathsOf(taker, node)) {}

  static jobs::PlacesByGroup PathsOf(const jobs::Assignment& assignment,
                                     const jobs::HostFacts& node) {
    jobs::PlacesByGroup paths;
    for (const jobs::Assignment::SharedPath& one : assignment.shared_paths())
      paths[one.group()].insert(one.path());
    paths[GroupNameOf(assignment)] =
        jobs::WrittenDataPaths(assignment.job().groups(0), node);
    return paths;
  }

  std::set<std::string> GivenUp() const {
    std::set<std::string> paths = before.at(from);
    if (const auto kept = after.find(from); kept != after.end()) {
      for (const std::string& path : kept->second) paths.erase(path);
    }
    return paths;
  }

  // Returns false if no symbolic link could make this a handover.
  bool IsPossible() const {
    return !after.at(to).empty() && !GivenUp().empty();
  }

  bool Overlaps() const {
    const std::set<std::string> given_up = GivenUp();
    return absl::c_any_of(after.at(to), [&](const std::string& path) {
      return jobs::HasOverlap(given_up, path);
    });
  }

  // Returns true if the scheduler would stop the giver at once for such paths.
  bool DisplacesGiver() const {
    return jobs::GroupsTakingOver(before, after, from).contains(to);
  }

  // Replaces each path with its entry in `real`. Returns those that have none.
  std::set<std::string> Resolve(
      const std::map<std::string, std::string>& real) {
    std::set<std::string> unknown;
    for (jobs::PlacesByGroup* version : {&before, &after}) {
      for (auto& [group, paths] : *version) {
        for (const std::string& path : std::exchange(paths, {})) {
          if (const auto found = real.find(path); found != real.end()) {
            paths.insert(found->second);
          } else {
            unknown.insert(path);
          }
        }
      }
    }
    return unknown;
  }

  std::string from, to;  // The names of the groups.
  jobs::PlacesByGroup before, after;
};

// Returns the handover that may make `next` wait for `other`, if there is one.
// Jobs may share paths of the node on purpose.
std::optional<PathHandover> HandoverBetween(const AllocRunner& other,
                                            const jobs::Assignment& next,
                                            const jobs::HostFacts& node) {
  const jobs::Assignment* giver = &other.assignment();
  const jobs::Assignment* taker = &next;
  if (giver->job().id() != next.job().id() ||
      GroupNameOf(*giver) == GroupNameOf(next))
    return std::nullopt;
  if (!other.is_stopping()) {
    // A replacement can have the old version while its group awaits its turn.
    if (other.HasAttempts() && giver->version_index() > next.version_index())
      std::swap(giver, taker);
    // Without the list, a path that the giver keeps would seem to be given up.
    if (giver->version_index() >= taker->version_index() ||
        taker->shared_paths().empty())
      return std::nullopt;
  }
  PathHandover handover(*giver, *taker, node);
  // The scheduler decides about running groups whose paths it can compare.
  if (!handover.IsPossible() || (!other.is_stopping() && handover.Overlaps()))
    return std::nullopt;
  return handover;
}

}  // namespace

std::optional<PreviousWriter> AllocTable::FindPreviousWriter(
    const jobs::Assignment& next) {
  for (const auto& [id, entry] : entries_) {
    const AllocRunner& other = *entry.runner;
    if (&other.assignment() == &next || other.IsOver()) continue;
    if (other.is_stopping()) {
      const std::string volume = CommonVolume(other.assignment(), next);
      if (!volume.empty()) return PreviousWriter{id, "volume " + volume};
    }
    if (auto place = FindPathHandedOver(other, next))
      return PreviousWriter{id, *std::move(place)};
  }
  return std::nullopt;
}

// Returns PreviousWriter::place if `next` must wait for `other`.
std::optional<std::string> AllocTable::FindPathHandedOver(
    const AllocRunner& other, const jobs::Assignment& next) {
  constexpr char kPath[] = "a path of the node";
  auto handover = HandoverBetween(other, next, context_.options.facts);
  if (!handover.has_value()) return std::nullopt;
  if (handover->Overlaps()) return kPath;
  std::set<std::string> unknown =
      handover->Resolve(entries_.at(next.id()).real_paths);
  if (!unknown.empty()) {
    ResolvePaths(next.id(), std::move(unknown));
    return "";
  }
  if (other.is_stopping()) {
    if (handover->Overlaps()) return kPath;
  } else if (handover->DisplacesGiver()) {
    return "a path of the node that one of the two reaches through a symbolic "
           "link; if it does not stop, remove its mount in an update of its "
           "own";
  }
  return std::nullopt;
}

void AllocTable::ResolvePaths(const std::string& id,
                              std::set<std::string> paths) {
  if (std::exchange(entries_.at(id).resolving, true)) return;
  context_.outside.storage->ResolvePaths(
      std::move(paths),
      [this, id](absl::StatusOr<std::map<std::string, std::string>> real) {
        const auto entry = entries_.find(id);
        if (entry == entries_.end()) return;
        entry->second.resolving = false;
        if (real.ok()) entry->second.real_paths.merge(*real);
      });
}

}  // namespace jaco::agent
