#include "jaco/sim/cluster/jobs/models/garbage_model.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// The rows of one table that nothing needs, and the times at which they expire.
using UnneededRows = std::map<absl::string_view, int64_t>;

// The scheduler needs the last allocation of each name, and every success, for
// as long as their version may be placed.
bool SchedulerNeeds(const jobs::JobTables& tables,
                    const jobs::Allocation& one) {
  if (IsUnfinished(one) || one.fence_ns() > 0) return true;
  const jobs::JobVersion* current = tables.FindCurrent(one.job_id());
  const jobs::Host* host = tables.FindHost(one.host_id());
  if (current == nullptr ||
      (one.host_seat() != 0 &&
       (host == nullptr || host->create_index() != one.host_seat())))
    return false;
  if (SucceededFor(one, *current)) return true;
  const jobs::JobVersion* version = &tables.VersionOf(one);
  return (one.succeeded() || one.next_id().empty()) &&
         (version == current ||
          version == FallbackOf(tables, *current, one.group()));
}

// Returns the time until which a fallback would count the reschedule attempts
// of `one`.
int64_t AttemptsCountUntil(const jobs::JobTables& tables,
                           const jobs::Allocation& one) {
  const jobs::JobRecord* job = tables.FindJob(one.job_id());
  int64_t until_ms = 0;
  if (job == nullptr || one.canary() || !one.next_id().empty()) return until_ms;
  for (const auto* events : {&one.reschedules(), &one.other_reschedules()}) {
    for (const jobs::Reschedule& event : *events) {
      const jobs::JobVersion* version =
          tables.FindVersion(event.version_index());
      if (version == nullptr || version->index() < job->create_index() ||
          version->job().type() != jobs::JOB_TYPE_SERVICE)
        continue;
      const jobs::ReschedulePolicy& policy =
          jobs::FindGroup(version->job(), one.group())->reschedule();
      if (!policy.unlimited() && !event.of_move())
        until_ms = std::max(until_ms,
                            event.unix_ms() + policy.interval_ns() / 1'000'000);
    }
  }
  return until_ms;
}

// Returns true if the fallback version must replace `one`, but would not fill
// its slot if the slot were empty.
bool AwaitsFallback(const jobs::JobTables& tables,
                    const jobs::Allocation& one) {
  const jobs::JobVersion* current = tables.FindCurrent(one.job_id());
  if (current == nullptr) return false;
  const auto has_slot = [&](const jobs::JobVersion& version) {
    return one.slot() < jobs::FindGroup(version.job(), one.group())->count();
  };
  const jobs::JobVersion* fallback = FallbackOf(tables, *current, one.group());
  if (fallback == nullptr || has_slot(*fallback) || !has_slot(*current))
    return false;
  const auto history =
      tables.AllocationsIn(one.job_id(), one.group(), one.slot());
  return !history.empty() && history.back() == &one;
}

// Returns the versions that allocations run or deployments fall back to.
std::set<uint64_t> VersionsInUse(const jobs::JobTables& tables) {
  std::set<uint64_t> used;
  for (const auto& [id, one] : tables.allocations())
    used.insert(one.version_index());
  for (const auto& [id, one] : tables.deployments()) {
    for (const jobs::GroupDeployment& group : one.groups())
      used.insert(group.fallback_index());
  }
  used.erase(0);
  return used;
}

// Makes the last finished run of each periodic job last forever if it failed.
void KeepFailedRuns(const jobs::JobTables& tables, UnneededRows& rows) {
  std::map<std::string, std::map<uint64_t, std::string>> runs_by_parent;
  for (const auto& [id, job] : tables.jobs()) {
    const jobs::JobRecord* parent = tables.FindJob(job.parent_id());
    if (parent != nullptr && parent->launches() && rows.contains(id) &&
        !tables.FindCurrent(id)->stop())
      runs_by_parent[job.parent_id()][job.create_index()] = id;
  }
  for (const auto& [parent, runs] : runs_by_parent) {
    const std::string& id = runs.rbegin()->second;
    for (const jobs::Allocation* one : tables.AllocationsOf(id)) {
      if (one->status() > jobs::CLIENT_STATUS_COMPLETE &&
          one->next_id().empty())
        rows.at(id) = std::numeric_limits<int64_t>::max();
    }
  }
}

UnneededRows UnneededJobs(const jobs::JobTables& tables, Duration retention) {
  UnneededRows rows;
  for (const auto& [id, job] : tables.jobs()) {
    const jobs::JobVersion& current = *tables.FindCurrent(id);
    if (PredictJobStatus(tables, id) != jobs::JobStatus::kDead ||
        !job.tags().empty() ||
        (!current.stop() && !jobs::IsBatch(current.job().type())))
      continue;
    // A job that was registered as stopped is kept until it has been started.
    bool was_started = false;
    for (const uint64_t index : job.versions())
      was_started = was_started || !tables.FindVersion(index)->stop();
    if (!was_started) continue;
    int64_t changed_ms = current.submit_unix_ms();
    for (const jobs::Allocation* one : tables.AllocationsOf(id))
      changed_ms = std::max(changed_ms, one->modify_unix_ms());
    rows[id] = changed_ms + retention.milliseconds();
  }
  KeepFailedRuns(tables, rows);
  return rows;
}

// Returns the unneeded rows of the one table that `garbage` is about.
UnneededRows UnneededRowsFor(const jobs::JobTables& tables,
                             const jobs::Garbage& garbage,
                             const GarbageModel::Retention& retention) {
  if (!garbage.jobs().empty()) return UnneededJobs(tables, retention.jobs);
  const int64_t keep_ms = retention.allocations.milliseconds();
  UnneededRows rows;
  if (!garbage.allocations().empty()) {
    for (const auto& [id, one] : tables.allocations()) {
      if (!SchedulerNeeds(tables, one))
        rows[id] = one.modify_unix_ms() + keep_ms;
    }
  } else if (!garbage.evaluations().empty()) {
    for (const auto& [id, one] : tables.evaluations()) {
      if (one.status() > jobs::EVALUATION_STATUS_BLOCKED)
        rows[id] = one.modify_unix_ms() + keep_ms;
    }
    for (const auto& [id, one] : tables.allocations())
      rows.erase(one.evaluation_id());
  } else if (!garbage.deployments().empty()) {
    std::set<uint64_t> used = VersionsInUse(tables);
    for (const auto& [id, job] : tables.jobs())
      used.insert(*job.versions().rbegin());
    for (const auto& [id, one] : tables.deployments()) {
      if (!used.contains(one.version_index()))
        rows[id] = one.modify_unix_ms() + keep_ms;
    }
  } else if (!garbage.hosts().empty()) {
    for (const auto& [id, host] : tables.hosts()) {
      if (host.down_index() != 0)
        rows[id] = host.status_unix_ms() + retention.nodes.milliseconds();
    }
  }
  return rows;
}

std::set<std::string> ListedAsGarbage(const jobs::Garbage& garbage) {
  std::set<std::string> ids;
  for (const auto* list :
       {&garbage.jobs(), &garbage.allocations(), &garbage.evaluations(),
        &garbage.deployments(), &garbage.hosts()})
    ids.insert(list->begin(), list->end());
  return ids;
}

// Adds the IDs that `before` has and `after` lacks.
template <typename Rows>
void AddRemovedIds(const Rows& before, const Rows& after,
                   std::set<absl::string_view>& removed) {
  if (after.size() >= before.size()) return;
  for (const auto& [id, row] : before) {
    if (!after.contains(id)) removed.insert(id);
  }
}

std::string CheckStoredVersions(const jobs::JobTables& tables) {
  std::set<uint64_t> used = VersionsInUse(tables);
  for (const auto& [id, job] : tables.jobs())
    used.insert(job.versions().begin(), job.versions().end());
  for (const auto& [index, version] : tables.versions()) {
    if (used.erase(index) == 0)
      return absl::StrCat("version ", version.number(), " of ",
                          version.job().id(),
                          " is kept although nothing refers to it");
  }
  return used.empty() ? ""
                      : absl::StrCat("the version of entry ", *used.begin(),
                                     " was removed but is still needed");
}

}  // namespace

std::string GarbageModel::CheckProposal(const jobs::JobTables& tables,
                                        const jobs::Garbage& garbage,
                                        int64_t unix_ms) const {
  UnneededRows rows = UnneededRowsFor(tables, garbage, retention_);

  std::erase_if(rows, [&](const auto& row) {
    if (garbage.allocations().empty()) return false;
    const jobs::Allocation& one =
        *tables.FindAllocation(std::string(row.first));
    return unix_ms < AttemptsCountUntil(tables, one) ||
           AwaitsFallback(tables, one);
  });
  bool forced = false;
  for (const std::string& id : ListedAsGarbage(garbage)) {
    const auto row = rows.extract(id);
    if (row.empty()) return id + " is garbage-collected but is still needed";
    forced |= unix_ms <= row.mapped();
    if (forced && !may_be_forced_)
      return absl::StrCat(id, " is garbage-collected ", row.mapped() - unix_ms,
                          " ms early");
  }
  for (const auto& [id, expiry_ms] : rows) {
    if (!scans_in_parts_ && (forced || unix_ms > expiry_ms))
      return absl::StrCat(id, " is not needed but is not garbage-collected");
  }
  return "";
}

std::string GarbageModel::CheckRemovals(const JobEntry& entry) {
  scans_in_parts_ |=
      std::max({entry.after.jobs().size(), entry.after.allocations().size(),
                entry.after.evaluations().size(),
                entry.after.deployments().size()}) >
      size_t{jobs::kChangesPerCommand};
  const jobs::Command& command = entry.command;
  std::set<absl::string_view> removed;
  AddRemovedIds(entry.before.jobs(), entry.after.jobs(), removed);
  AddRemovedIds(entry.before.allocations(), entry.after.allocations(), removed);
  AddRemovedIds(entry.before.evaluations(), entry.after.evaluations(), removed);
  AddRemovedIds(entry.before.deployments(), entry.after.deployments(), removed);
  AddRemovedIds(entry.before.hosts(), entry.after.hosts(), removed);
  removed.erase(command.host_purge().host_id());
  if (command.job_stop().purge()) removed.erase(command.job_stop().job_id());
  const UnneededRows rows =
      UnneededRowsFor(entry.before, command.garbage(), retention_);
  for (const std::string& id : ListedAsGarbage(command.garbage())) {
    if (rows.contains(id) && removed.erase(id) == 0)
      return id + " is garbage but was not removed";
  }
  if (!removed.empty())
    return absl::StrCat(*removed.begin(), " was removed but is still needed");
  return command.has_garbage() ? CheckStoredVersions(entry.after) : "";
}

}  // namespace jaco::sim
