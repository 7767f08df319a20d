#include "jaco/jobs/scheduler/shared_volumes.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/state/replicas.h"

namespace jaco::jobs {
namespace {

// Returns the named volumes that all of the group's slots mount.
std::set<std::string> CommonVolumesOf(const Group& group) {
  std::set<std::string> names;
  for (const VolumeBinding& one : WantedVolumes(group, 0)) {
    if (one.name() == one.mount_source()) names.insert(one.name());
  }
  return names;
}

}  // namespace

SharedVolumes::SharedVolumes(const Round& round, const Job& job,
                             const Group& group)
    : round_(round), job_(job), is_strict_(UsesMesh(group)) {
  const auto exists = [this](const std::string& name) {
    return !HostsWith(name).empty();
  };
  const std::set<std::string> own = CommonVolumesOf(group);
  if (IsOnEveryHost(job, group) || own.empty() || absl::c_any_of(own, exists)) {
    return;
  }
  const std::set<std::string> names = Connect(own);
  if (const auto name = absl::c_find_if(names, exists); name != names.end()) {
    anchor_ = *name;
    return;
  }
  if (group.durable()) ChooseHome(group);
  if (groups_.size() < 2) return;
  for (const HostRank& rank : round.tables().index().by_load) {
    best_ = std::max(best_, SuitabilityOf(*rank.index));
    if (best_ == Suitability::kHasCapacity) break;
  }
}

void SharedVolumes::ChooseHome(const Group& group) {
  const JobTables& tables = round_.tables();
  for (const Group* other : groups_) {
    for (const auto& [key, entry] :
         tables.IndexOfGroup(job_.id(), other->name()).slots) {
      if (entry.allocation->next_id().empty() &&
          !InheritedPath(tables, *entry.allocation, *other).empty()) {
        home_ = entry.allocation->host_id();
        return;
      }
    }
  }
  if (!group.affinities().empty()) return;
  for (const Group& other : job_.groups()) {
    if (other.every_node()) continue;
    for (const std::string& name : CommonVolumesOf(other)) {
      if (const auto hosts = HostsWith(name); !hosts.empty()) {
        home_ = *hosts.begin();
        return;
      }
    }
  }
}

std::set<std::string> SharedVolumes::Connect(std::set<std::string> names) {
  std::vector<std::pair<const Group*, std::set<std::string>>> others;
  for (const Group& group : job_.groups()) {
    if (group.count() > 0 && !group.every_node())
      others.emplace_back(&group, CommonVolumesOf(group));
  }
  std::vector<std::string> unvisited(names.begin(), names.end());
  while (!unvisited.empty()) {
    const std::string name = std::move(unvisited.back());
    unvisited.pop_back();
    for (auto& [group, mounted] : others) {
      if (!mounted.contains(name)) continue;
      groups_.push_back(group);
      for (const std::string& next : std::exchange(mounted, {})) {
        if (names.insert(next).second) unvisited.push_back(next);
      }
    }
  }
  return names;
}

std::set<std::string> SharedVolumes::HostsWith(const std::string& name) const {
  const absl::string_view name_space = NamespaceOf(job_.id());
  std::set<std::string> ids;
  for (const auto& [id, row] : round_.tables().VolumesNamed(name_space, name)) {
    ids.insert(id);
  }
  const auto plan = round_.planned_volumes().find(JobKey(name_space, name));
  if (plan != round_.planned_volumes().end()) ids.insert(plan->second);
  return ids;
}

SharedVolumes::Suitability SharedVolumes::SuitabilityOf(
    const HostIndex& host) const {
  if (!IsInDatacenters(job_, *host.host)) return Suitability::kNone;
  const Reservation* promised = round_.ReservationOf(host);
  Reservation all = promised == nullptr ? Reservation() : *promised;
  for (const Group* group : groups_) {
    if (!FirstUnmet(job_, *group, *host.host).empty() ||
        !BindVolumes(round_.tables(), job_, *group, 0, *host.host)
             .unmet.empty()) {
      return Suitability::kNone;
    }
    all.usage.Add(ResourcesOn(host.host->facts(), ResourcesOf(*group)),
                  group->count());
  }
  return FreeCapacity(host, &all, {}).Lacks(Resources()).empty()
             ? Suitability::kHasCapacity
             : Suitability::kMeetsConstraints;
}

std::string SharedVolumes::Unmet(const Host& host) const {
  if (!home_.empty() && host.id() != home_)
    return "the job's data is on another node";
  if (!anchor_.empty() && !HostsWith(anchor_).contains(host.id())) {
    return absl::StrCat("the group's volumes must be on the node of volume \"",
                        anchor_, "\", because groups share them");
  }
  const bool is_worse =
      best_ != Suitability::kNone &&
      SuitabilityOf(round_.tables().IndexOfHost(host.id())) < best_;
  return is_worse ? "cannot run all groups that share the volumes" : "";
}

bool SharedVolumes::Relax() {
  if (!std::exchange(home_, "").empty()) return true;
  if (best_ == Suitability::kHasCapacity) {
    best_ = Suitability::kMeetsConstraints;
    return true;
  }
  if (is_strict_ || (best_ == Suitability::kNone && anchor_.empty()))
    return false;
  best_ = Suitability::kNone;
  anchor_.clear();
  return true;
}

}  // namespace jaco::jobs
