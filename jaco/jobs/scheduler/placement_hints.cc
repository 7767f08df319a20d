#include "jaco/jobs/scheduler/placement_hints.h"

#include <string>

#include "jaco/jobs/model/facts.h"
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

}  // namespace

Placer::Hints HintsFor(const JobTables& tables, const JobVersion& placed,
                       const Group& group, const Vacancy& vacancy) {
  const Allocation* previous = vacancy.previous.allocation;
  Placer::Hints hints{.only = vacancy.host, .slot = vacancy.slot};
  if (vacancy.cause == CAUSE_RESCHEDULE ||
      (previous != nullptr && previous->stop() == STOP_REASON_REBALANCED)) {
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
    if (hints.inherited.empty() && AwaitsRejoin(placed.job(), group, vacancy))
      hints.inherited = "/";
  }
  return hints;
}

}  // namespace jaco::jobs
