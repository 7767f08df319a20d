#include "jaco/sim/cluster/jobs/containers/volume_rules.h"

#include <cstddef>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/containers/volume_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

bool HasStartedTask(const jobs::Allocation& one) {
  return absl::c_any_of(one.tasks(), [](const jobs::TaskState& task) {
    return task.start_unix_ms() != 0;
  });
}

struct VolumeChecker {
  void Fail(absl::string_view invariant, const jobs::Allocation& one,
            absl::string_view what) const {
    findings.Report(invariant, absl::StrCat(AllocationLabel(one), " ", what));
  }

  void CheckPlaced(const jobs::Allocation& one) const {
    const SlotOnNode at = SlotOf(tables, one);
    if (!SupportsGroup(at.job, at.group, at.host))
      Fail("job_placement", one, "is on a node that does not support it");
    const std::string error =
        FieldDifferences(PredictResources(at.group, at.host), one.resources());
    if (!error.empty() ||
        one.cores_size() != static_cast<int>(one.resources().cores()))
      Fail("job_fit", one, "has the wrong resources or cores: " + error);
    if (!OffersDevices(at.group, one.devices()))
      Fail("job_fit", one, "lacks the devices that it requests");
    const std::vector<VolumeUse> uses = VolumeUsesOf(tables, at);
    if (!OffersVolumes(tables, at) || std::ssize(uses) != one.volumes_size())
      return Fail("volume_placement", one, "is not on the node of its volumes");
    for (size_t i = 0; i < uses.size(); ++i)
      CheckBinding(one, uses[i], one.volumes(static_cast<int>(i)));
    CheckDiskSource(one);
  }

  void CheckBinding(const jobs::Allocation& one, const VolumeUse& use,
                    const jobs::VolumeBinding& binding) const {
    if (binding.name() != use.name || binding.read_only() == use.writes ||
        binding.id() != (use.row == nullptr ? "" : use.row->id()) ||
        (use.request == nullptr && use.row == nullptr))
      Fail("volume_placement", one, "is bound wrongly to " + use.name);
    if (one.host_seat() != 0) return;
    if (use.request != nullptr && use.request->sticky() && use.claim == nullptr)
      Fail("volume_placement", one, "has not claimed " + use.name);
    if (use.row != nullptr && use.row->create_index() == one.create_index() &&
        use.oldest->create_index() < one.create_index() &&
        tables.UsersOf(*use.row).front() == &one)
      Fail("volume_placement", one, "has left its data for a new " + use.name);
  }

  void CheckDiskSource(const jobs::Allocation& one) const {
    const jobs::Allocation* previous = tables.FindAllocation(one.previous_id());
    if (previous == nullptr) return;
    // The disk is with the last allocation that has started a task.
    const jobs::Allocation* owner = previous;
    if (!HasStartedTask(*previous) && !previous->disk_sources().empty())
      owner = tables.FindAllocation(
          previous->disk_sources().rbegin()->allocation_id());
    if (owner == nullptr || !HasStartedTask(*owner)) return;
    const jobs::Group& group = tables.GroupOf(one);
    const bool inherits =
        group.sticky_disk() && (!one.canary() || one.host_seat() != 0) &&
        (group.migrate_disk() || owner->host_id() == one.host_id()) &&
        owner->version_index() >= tables.VersionOf(one).job_create_index();
    if (inherits != TakesDiskOf(one, owner->id()))
      Fail("volume_disk", one,
           absl::StrCat(inherits ? "must" : "must not", " take the disk of ",
                        owner->id()));
  }

  static bool TakesDiskOf(const jobs::Allocation& one, absl::string_view id) {
    return absl::c_any_of(one.disk_sources(),
                          [id](const jobs::DiskSource& source) {
                            return source.allocation_id() == id;
                          });
  }

  // Two allocations overlap if both are released or both are wanted.
  void CheckNeighbors(const jobs::Allocation& one) const {
    for (const auto& [id, other] : tables.allocations()) {
      if (!IsUnfinished(other) || other.host_id() != one.host_id() ||
          &other == &one)
        continue;
      if ((one.held() || other.held()) &&
          (!ShouldRun(one) || !ShouldRun(other)))
        continue;
      for (const std::string& name : DeviceNamesOf(one)) {
        if (DeviceNamesOf(other).contains(name))
          Fail("job_fit", one,
               absl::StrCat("shares ", name, " with ", AllocationLabel(other)));
      }
      if (AreRivalWriters(tables, SlotOf(tables, one), SlotOf(tables, other)))
        Fail("volume_writer", one, "writes beside " + AllocationLabel(other));
      for (const uint32_t core : one.cores()) {
        if (absl::c_linear_search(other.cores(), core))
          Fail("job_fit", one, "shares a core with " + AllocationLabel(other));
      }
    }
  }

  void CheckUsersOfRemoved(const std::string& removed) const {
    for (const auto& [id, one] : tables.allocations()) {
      if (!IsUnfinished(one)) continue;
      for (const jobs::VolumeBinding& binding : one.volumes()) {
        if (binding.id() == removed)
          Fail("volume_lost", one, "uses the deleted volume " + binding.name());
      }
      if (ShouldRun(one) && !HasStartedTask(one) && TakesDiskOf(one, removed) &&
          tables.GroupOf(one).sticky_disk() &&
          tables.FindCurrent(one.job_id()) == &tables.VersionOf(one))
        Fail("volume_disk", one, "needs the disk of the purged " + removed);
    }
  }

  void CheckRemoved(const JobRowChange& change) const {
    const std::string id(change.id());
    CheckUsersOfRemoved(id);
    if (deletions.contains(id)) return;
    bool has_data = change.Is<jobs::Volume>();
    if (const auto claim = change.Before<jobs::VolumeClaim>())
      has_data = !deletions.contains(claim->job_id()) &&
                 !deletions.contains(claim->volume_id());
    for (const auto& [key, volume] : tables.volumes())
      has_data |= volume.host_id() == id;
    if (has_data)
      findings.Report(
          "volume_lost",
          absl::StrCat(change.key(),
                       " leads to data, and was removed without a request"));
  }

  const jobs::JobTables& tables;
  const std::set<std::string>& deletions;
  Findings& findings;
};

}  // namespace

void CheckVolumeRules(const jobs::JobTables& tables,
                      absl::Span<const JobRowChange> changes,
                      const std::set<std::string>& deletions,
                      Findings& findings) {
  const VolumeChecker checker{tables, deletions, findings};
  for (const JobRowChange& change : changes) {
    if (change.removes()) checker.CheckRemoved(change);
    if (!change.Is<jobs::Allocation>()) continue;
    const jobs::Allocation* one =
        tables.FindAllocation(std::string(change.id()));
    if (one == nullptr || !IsUnfinished(*one)) continue;
    if (change.adds()) checker.CheckPlaced(*one);
    checker.CheckNeighbors(*one);
  }
}

}  // namespace jaco::sim
