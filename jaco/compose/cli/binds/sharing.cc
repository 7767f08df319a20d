#include "jaco/compose/cli/binds/sharing.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/placement.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"

namespace jaco::compose::cli {
namespace {

bool NeedsSeveralNodes(const jobs::Group& group) {
  const auto limits = [&](const jobs::Constraint& one) {
    return one.operand() == jobs::kDistinctProperty &&
           std::cmp_less(jobs::LimitOf(one), group.count());
  };
  return group.count() > 1 &&
         (jobs::WantsDistinctHosts(group.constraints()) ||
          std::ranges::any_of(group.constraints(), limits) ||
          std::ranges::any_of(group.ports(), [](const jobs::Port& port) {
            return port.number() != 0;
          }));
}

}  // namespace

std::string UnsharedSource(const std::string& volume, const jobs::Job& job,
                           const jobs::Group& group) {
  if (jobs::IsOnEveryHost(job, group)) return volume + "-global";
  return absl::StrCat(volume, "-", group.name(), "-", kSlotVariable);
}

BindSharing::BindSharing(ComposedJob& composed,
                         const std::vector<DeployedMount>& deployed,
                         const cmd::Json& allocations, cmd::Json volumes)
    : composed_(composed), volumes_(std::move(volumes)) {
  std::map<std::string, std::set<std::string>> nodes;
  for (const cmd::Json& one : allocations.Items()) {
    if (one["DesiredStatus"].Text() == "run" &&
        one["NextAllocation"].Text().empty())
      nodes[one["TaskGroup"].Text()].insert(one["NodeName"].Text());
  }
  std::set<std::string> had_copy;
  std::vector<std::pair<std::string, std::string>> ties;
  for (const auto& [volume, bind] : composed.binds) {
    if (auto found = NodesOfVolume(volume); !found.empty())
      demands_["/" + volume][std::string(kNodeName)] = std::move(found);
    for (const BindMount& one :
         MountsOfVolume(composed.job, volume, deployed)) {
      if (one.before.source() == volume)
        ties.emplace_back(one.group->name(), "/" + volume);
      if (one.mount->read_only()) continue;
      if (one.before.IsWritableCopy() ||
          one.before.source().ends_with(kSlotVariable))
        had_copy.insert(one.group->name());
    }
  }
  for (const jobs::Group& group : composed.job.groups())
    AddGroup(group, nodes[group.name()], had_copy.contains(group.name()));
  for (const auto& [group, volume] : ties) Tie(group, volume);
}

std::set<std::string> BindSharing::NodesOfVolume(
    const std::string& source) const {
  std::set<std::string> nodes;
  for (const cmd::Json& one : volumes_.Items()) {
    if (!one["Deleting"].IsTrue() && NamesVolume({source}, one["Name"].Text()))
      nodes.insert(one["NodeName"].Text());
  }
  return nodes;
}

void BindSharing::AddGroup(const jobs::Group& group,
                           const std::set<std::string>& nodes, bool had_copy) {
  Demands& demands = demands_[group.name()];
  for (const jobs::Constraint& one : group.constraints()) {
    if (one.operand() == "=" || one.operand() == "set_contains_any")
      demands[one.left()] = absl::StrSplit(one.right(), ',');
  }
  std::vector<std::string> sources;
  for (const jobs::VolumeRequest& one : group.volumes())
    sources.push_back(one.source());
  for (const jobs::Task& task : group.tasks()) {
    for (const jobs::Mount& mount : task.container().mounts()) {
      if (mount.kind() == jobs::Mount::KIND_VOLUME && mount.project().empty())
        sources.push_back(mount.source());
    }
  }
  std::set<std::string> held;
  if (had_copy) held = nodes;
  for (const std::string& source : sources) {
    std::set<std::string> found = NodesOfVolume(source);
    // The volume of an image's VOLUME is created where the replica has its
    // data.
    if (found.empty() && absl::StrContains(source, kSlotVariable))
      found = nodes;
    held.merge(found);
  }
  if (!held.empty()) demands[std::string(kNodeName)] = held;
  if (jobs::IsOnEveryHost(composed_.job, group) || NeedsSeveralNodes(group) ||
      (held.size() > 1 && group.count() > 1)) {
    spanning_.insert(group.name());
    return;
  }
  for (const std::string& source : sources) Tie(group.name(), "/" + source);
}

std::string BindSharing::RootOf(std::string member) const {
  while (parents_.contains(member)) member = parents_.at(member);
  return member;
}

bool BindSharing::Tie(const std::string& a, const std::string& b) {
  const std::string first = RootOf(a), second = RootOf(b);
  if (first == second) return true;
  Demands both = demands_[first];
  for (const auto& demand : demands_[second]) {
    std::set<std::string>& values = both.insert(demand).first->second;
    std::erase_if(values, [&](const std::string& value) {
      return !demand.second.contains(value);
    });
    if (values.empty()) return false;
  }
  demands_[first] = std::move(both);
  parents_[second] = first;
  return true;
}

std::set<std::string> BindSharing::Exclude(const std::string& volume,
                                           std::vector<BindMount> mounts) {
  const jobs::Job& job = composed_.job;
  const auto is_implied = [&](const BindMount& one) {
    return composed_.binds.at(volume).implied.contains(
        {one.task->name(), one.mount->target()});
  };
  // A group's first mount decides, and the first groups choose the node.
  std::ranges::stable_sort(mounts, {}, [&](const BindMount& one) {
    return std::pair(one.before.source() != volume,
                     one.mount->read_only() || is_implied(one));
  });
  const bool all_global =
      std::ranges::all_of(mounts, [&](const BindMount& one) {
        return jobs::IsOnEveryHost(job, *one.group);
      });
  const bool exists = !NodesOfVolume(volume).empty();
  std::set<std::string> seen, excluded;
  for (const BindMount& one : mounts) {
    const std::string& name = one.group->name();
    if (!seen.insert(name).second || one.before.source() == volume) continue;
    const std::string own = UnsharedSource(volume, job, *one.group);
    if (!one.mount->read_only() &&
        (one.before.source() == own || !NodesOfVolume(own).empty())) {
      excluded.insert(name);
    } else if (!all_global &&
               (spanning_.contains(name) || !Tie(name, "/" + volume))) {
      // A service that names existing data rather waits until that is moved.
      const bool waits = exists && one.before.json.IsNull() &&
                         !is_implied(one) &&
                         !jobs::IsOnEveryHost(job, *one.group);
      if (!waits) excluded.insert(name);
    }
  }
  return excluded;
}

}  // namespace jaco::compose::cli
