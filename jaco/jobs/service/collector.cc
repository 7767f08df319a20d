#include "jaco/jobs/service/collector.h"

#include <algorithm>
#include <limits>

#include "jaco/jobs/health/job_health.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/scheduler/previous_owner.h"
#include "jaco/jobs/state/garbage.h"

namespace jaco::jobs {
namespace {

constexpr int kRowsPerPiece = 2'048;

// These return when a row last changed.
int64_t ChangedAt(const JobTables& /*tables*/, const Host& host) {
  return host.status_unix_ms();
}

template <typename Row>
int64_t ChangedAt(const JobTables& /*tables*/, const Row& row) {
  return row.modify_unix_ms();
}

int64_t ChangedAt(const JobTables& tables, const JobRecord& job) {
  // Such a run does not age, so only a forced collection removes it.
  if (IsRunToKeep(tables, job)) return std::numeric_limits<int64_t>::max() - 1;
  const JobVersion* current = tables.FindCurrent(job.id());
  int64_t last = current == nullptr ? 0 : current->submit_unix_ms();
  for (const Allocation* allocation : tables.AllocationsOf(job.id())) {
    last = std::max(last, allocation->modify_unix_ms());
  }
  return last;
}

void KeepAllocationsInUse(const JobTables& tables, int64_t wall_ms,
                          Garbage& garbage) {
  auto& ids = *garbage.mutable_allocations();
  const auto is_kept = [&](const std::string& id) {
    const Allocation& allocation = *tables.FindAllocation(id);
    return HoldsRescheduleAttempts(tables, allocation, wall_ms) ||
           HoldsFallbackSlot(tables, allocation) ||
           RulesOutFallback(tables, allocation) ||
           AwaitsNewOwner(tables, allocation);
  };
  ids.erase(std::remove_if(ids.begin(), ids.end(), is_kept), ids.end());
}

}  // namespace

void Collector::Force() {
  stage_ = Stage::kJobs;
  cursor_.clear();
  forced_ = true;
}

Garbage Collector::Next(const JobTables& tables, Instant now, int64_t wall_ms) {
  if (stage_ == Stage::kIdle && now >= next_search_) {
    next_search_ = now + options_.collect_every;
    stage_ = Stage::kJobs;
    forced_ = false;
  }
  const auto before = [&](Duration age) {
    return forced_ ? std::numeric_limits<int64_t>::max()
                   : wall_ms - age.milliseconds();
  };
  Garbage garbage;
  switch (stage_) {
    case Stage::kJobs:
      Search(tables, tables.jobs(), before(options_.keep_jobs),
             garbage.mutable_jobs());
      break;
    case Stage::kAllocations:
      Search(tables, tables.allocations(), before(options_.keep_allocations),
             garbage.mutable_allocations());
      KeepAllocationsInUse(tables, wall_ms, garbage);
      break;
    case Stage::kEvaluations:
      Search(tables, tables.evaluations(), before(options_.keep_allocations),
             garbage.mutable_evaluations());
      break;
    case Stage::kDeployments:
      Search(tables, tables.deployments(), before(options_.keep_allocations),
             garbage.mutable_deployments());
      break;
    case Stage::kHosts:
      Search(tables, tables.hosts(), before(options_.keep_hosts),
             garbage.mutable_hosts());
      break;
    case Stage::kIdle:
      break;
  }
  return garbage;
}

template <typename Row>
void Collector::Search(const JobTables& tables,
                       const std::map<std::string, Row>& rows,
                       int64_t before_ms, Ids* found) {
  auto row = rows.upper_bound(cursor_);
  for (int seen = 0; row != rows.end(); ++row, ++seen) {
    if (seen == kRowsPerPiece || found->size() == kChangesPerCommand) {
      cursor_ = std::prev(row)->first;
      return;
    }
    if (IsGarbage(tables, row->second) &&
        ChangedAt(tables, row->second) < before_ms) {
      *found->Add() = row->first;
    }
  }
  cursor_.clear();
  stage_ = static_cast<Stage>(static_cast<int>(stage_) + 1);
}

}  // namespace jaco::jobs
