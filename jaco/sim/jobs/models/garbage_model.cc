#include "jaco/sim/jobs/models/garbage_model.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/jobs/deployment_rules.h"
#include "jaco/sim/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// A pass over all tables takes at most five commands.
constexpr int kCollectionsSparedMax = 15;

struct CollectableRow {
  std::string name;
  bool removed = false;
  bool needed = false;
  uint64_t modify_index = 0;
  int64_t expiry_ms = 0;
};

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
  const jobs::JobVersion* version = &tables.VersionOf(one);
  return (one.succeeded() || one.next_id().empty()) &&
         (version == current ||
          version == FallbackOf(tables, *current, one.group()));
}

std::vector<CollectableRow> CollectableRowsOf(
    const JobEntry& entry, const GarbageModel::Retention& retention) {
  const jobs::JobTables& tables = entry.before;
  const int64_t keep_ms = retention.allocations.milliseconds();
  std::vector<CollectableRow> rows;
  std::set<absl::string_view> used_evaluations;
  std::set<uint64_t> used_versions;
  for (const auto& [id, one] : tables.allocations()) {
    used_evaluations.insert(one.evaluation_id());
    used_versions.insert(one.version_index());
    rows.push_back({AllocationLabel(one),
                    entry.after.FindAllocation(id) == nullptr,
                    SchedulerNeeds(tables, one), one.modify_index(),
                    one.modify_unix_ms() + keep_ms});
  }
  for (const auto& [id, one] : tables.evaluations()) {
    rows.push_back({"evaluation " + id,
                    entry.after.FindEvaluation(id) == nullptr,
                    jobs::IsOpen(one) || used_evaluations.contains(id),
                    one.modify_index(), one.modify_unix_ms() + keep_ms});
  }
  for (const auto& [id, job] : tables.jobs()) {
    const jobs::JobVersion& current = *tables.FindCurrent(id);
    used_versions.insert(current.index());
    uint64_t index = current.index();
    int64_t changed_ms = current.submit_unix_ms();
    for (const jobs::Allocation* one : tables.AllocationsOf(id)) {
      index = std::max(index, one->modify_index());
      changed_ms = std::max(changed_ms, one->modify_unix_ms());
    }
    const bool needed =
        PredictJobStatus(tables, id) != jobs::JobStatus::kDead ||
        (!current.stop() && !jobs::IsBatch(current.job().type()));
    rows.push_back({"job " + id, entry.after.FindJob(id) == nullptr, needed,
                    index, changed_ms + retention.jobs.milliseconds()});
  }
  for (const auto& [id, one] : tables.deployments()) {
    const bool removed = entry.after.FindDeployment(id) == nullptr;
    // A deployment may also stay while its version is the fallback of another.
    if (removed)
      rows.push_back({"deployment " + id, removed,
                      used_versions.contains(one.version_index()),
                      one.modify_index(), one.modify_unix_ms() + keep_ms});
  }
  for (const auto& [id, host] : tables.hosts()) {
    rows.push_back({"node " + id, entry.after.FindHost(id) == nullptr,
                    host.down_index() == 0, host.modify_index(),
                    host.status_unix_ms() + retention.nodes.milliseconds()});
  }
  return rows;
}

}  // namespace

std::string GarbageModel::Check(const JobEntry& entry, uint64_t known_index) {
  if (std::exchange(term_, entry.term) != entry.term) spared_.clear();
  std::map<std::string, int> spared;
  for (const CollectableRow& row : CollectableRowsOf(entry, retention_)) {
    if (row.removed && row.needed)
      return row.name + " was garbage-collected but is still needed";
    if (!checks_ages_ || row.needed || row.modify_index > known_index) continue;
    if (row.removed && entry.unix_ms < row.expiry_ms)
      return absl::StrCat(row.name, " was garbage-collected ",
                          row.expiry_ms - entry.unix_ms, " ms early");
    if (row.removed || entry.unix_ms <= row.expiry_ms) continue;
    spared[row.name] = spared_[row.name] + 1;
    if (spared[row.name] > kCollectionsSparedMax)
      return row.name + " has expired but is not garbage-collected";
  }
  spared_ = std::move(spared);
  return "";
}

}  // namespace jaco::sim
