#include "jaco/jobs/scheduler/placement_hints.h"

#include <algorithm>
#include <ranges>
#include <string>

#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/scheduler/previous_owner.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/replicas.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// Returns the node on which the slot last ran, or null. A canary goes to the
// data of the allocation that it will replace.
const HostIndex* HostOfData(const JobTables& tables, const Job& job,
                            const Group& group, const Vacancy& vacancy) {
  if (!vacancy.is_canary()) return vacancy.previous.host;
  const auto regular =
      tables.AllocationsIn(job.id(), group.name(), vacancy.slot);
  return regular.empty() ? nullptr
                         : &tables.IndexOfHost(regular.back()->host_id());
}

// An operator gives up a replica's files by stopping the allocation, by purging
// its node, or with the deadline of a drain.
bool NeedsItsFiles(const JobVersion& placed, const Vacancy& vacancy) {
  const Allocation* previous = vacancy.previous.allocation;
  return previous != nullptr && !vacancy.is_canary() &&
         previous->version_index() >= placed.job_create_index() &&
         previous->stop() != STOP_REASON_OPERATOR &&
         previous->stop() != STOP_REASON_MIGRATION &&
         vacancy.previous.host->host != nullptr;
}

// Restored servers find a replica finished although they have not stopped it.
// The drivers of its node are off until the node's server has joined again.
bool AwaitsRejoin(const Job& job, const Group& group, const Vacancy& vacancy) {
  const Allocation& previous = *vacancy.previous.allocation;
  const Host& host = *vacancy.previous.host->host;
  return group.durable() && IsFinished(previous) &&
         previous.stop() == STOP_REASON_NONE &&
         previous.status() != CLIENT_STATUS_FAILED && !previous.succeeded() &&
         IsSchedulable(host) && FirstUnmet(job, group, host) == kMissingDrivers;
}

// Returns true if the replica has failed, as on a full disk, and would lose its
// files on another node. It still follows a volume that has moved.
bool RetriesOnItsNode(const JobTables& tables, const Job& job,
                      const Group& group, const Vacancy& vacancy) {
  const Allocation& previous = *vacancy.previous.allocation;
  const Host& host = *vacancy.previous.host->host;
  // A drain does not wait for a failed replica.
  const bool is_drained =
      host.has_drain() ||
      (host.ineligible() &&
       host.last_drain().update_unix_ms() >= previous.create_unix_ms());
  const auto has_files = [&](const Allocation* one) {
    return one != nullptr && HasRun(*one) &&
           HasSameContainers(tables.VersionOf(*one).job(), job, group.name());
  };
  const auto is_in_place = [&](const VolumeBinding& binding) {
    const Volume* volume = tables.FindVolume(binding.id());
    return volume != nullptr && IsCurrent(*volume);
  };
  const auto is_source = [&](const DiskSource& source) {
    return has_files(tables.FindAllocation(source.allocation_id()));
  };
  return group.waits_for_node() && previous.status() == CLIENT_STATUS_FAILED &&
         vacancy.host == nullptr &&
         std::ranges::all_of(previous.volumes(), is_in_place) && !is_drained &&
         MayKeep(job, group, host) &&
         (has_files(&previous) ||
          std::ranges::any_of(previous.disk_sources(), is_source));
}

// Returns true if an operator has stopped such a replica, to move it.
bool IsGivenUp(const Group& group, const Allocation& previous) {
  return group.waits_for_node() && previous.stop() == STOP_REASON_OPERATOR &&
         (previous.status() == CLIENT_STATUS_FAILED ||
          (previous.cause() == CAUSE_RESCHEDULE && !HasRun(previous)));
}

// Returns true if the allocation may have written data that its group keeps.
// Nothing is known of the tasks that an agent has lost, nor of a predecessor
// that has been garbage-collected.
bool MayHaveData(const JobTables& tables, const Allocation& allocation) {
  const Host* host = tables.FindHost(allocation.host_id());
  const bool is_forgotten = allocation.status() == CLIENT_STATUS_LOST &&
                            host != nullptr && IsReady(*host);
  const std::string& previous = allocation.previous_id();
  return KeepsData(tables.GroupOf(allocation)) &&
         (HasRun(allocation) || is_forgotten ||
          (!previous.empty() && tables.FindAllocation(previous) == nullptr));
}

Placer::Hints HintsFromOwnPast(const JobTables& tables,
                               const JobVersion& placed, const Group& group,
                               const Vacancy& vacancy) {
  const Allocation* previous = vacancy.previous.allocation;
  Placer::Hints hints{.only = vacancy.host, .slot = vacancy.slot};
  if (vacancy.cause == CAUSE_RESCHEDULE ||
      (previous != nullptr && (previous->stop() == STOP_REASON_REBALANCED ||
                               IsGivenUp(group, *previous)))) {
    hints.avoided = vacancy.previous.host;
  } else if (vacancy.cause == CAUSE_UPDATE ||
             (vacancy.cause == CAUSE_MISSING && group.durable())) {
    hints.preferred = vacancy.previous.host;
  }
  if (previous == nullptr && !vacancy.is_canary()) return hints;
  if (vacancy.cause != CAUSE_REBALANCE && KeepsData(group))
    hints.preferred = HostOfData(tables, placed.job(), group, vacancy);
  if (NeedsItsFiles(placed, vacancy)) {
    hints.inherited = InheritedPath(tables, *previous,
                                    *FindGroup(placed.job(), group.name()));
    if (hints.inherited.empty() &&
        (AwaitsRejoin(placed.job(), group, vacancy) ||
         RetriesOnItsNode(tables, placed.job(), group, vacancy)))
      hints.inherited = "/";
  }
  return hints;
}

}  // namespace

Placer::Hints HintsFor(const JobTables& tables, const JobVersion& placed,
                       const Group& group, const Vacancy& vacancy) {
  Placer::Hints hints = HintsFromOwnPast(tables, placed, group, vacancy);
  if (hints.only != nullptr || !hints.inherited.empty()) return hints;
  const Job& job = placed.job();
  const Group& placed_group = *FindGroup(job, group.name());
  if (!KeepsData(placed_group)) return hints;
  const auto owner = FindPreviousOwner(tables, job, placed_group, vacancy.slot);
  const auto own = tables.AllocationsIn(job.id(), group.name(), vacancy.slot);
  const bool kept_data = !own.empty() && KeepsData(tables.GroupOf(*own.back()));
  if (!owner && kept_data) return hints;
  // The slot's own data comes first. A later owner on another node may have
  // started empty, and a revert must not follow it.
  for (const Allocation* one : own | std::views::reverse) {
    if (!MayHaveData(tables, *one)) continue;
    // Without a handover, the operator may have moved the data with the group.
    if (owner ||
        !NewOwners(tables, tables.VersionOf(*own.back()).job(), *one).empty())
      hints.preferred = &tables.IndexOfHost(one->host_id());
    return hints;
  }
  if (owner && (!kept_data || HasRun(*owner->allocation)))
    hints.preferred = &tables.IndexOfHost(owner->allocation->host_id());
  return hints;
}

}  // namespace jaco::jobs
