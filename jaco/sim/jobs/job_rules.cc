#include "jaco/sim/jobs/job_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/sim/jobs/job_rows.h"
#include "jaco/sim/jobs/models/job_models.h"

namespace jaco::sim {
namespace {

using jobs::Allocation;

bool Runs(const Allocation& allocation) {
  return allocation.status() == jobs::CLIENT_STATUS_PENDING ||
         allocation.status() == jobs::CLIENT_STATUS_RUNNING;
}

// The total resources used by the allocations of one host.
struct HostUsage {
  void Add(const Allocation& allocation) {
    allocations.emplace_back(allocation.id());
    cpu_mhz += allocation.resources().cpu_mhz();
    memory_mb += allocation.resources().memory_mb();
    for (const jobs::Port& port : allocation.ports()) {
      clash |= !ports.insert(port.number()).second;
    }
  }

  uint64_t cpu_mhz = 0;
  uint64_t memory_mb = 0;
  std::set<uint32_t> ports;
  std::vector<absl::string_view> allocations;
  bool clash = false;
};

// Returns false if the entry at `index` wrote a row of this type with the wrong
// indexes.
template <typename Row>
bool HasRightIndexes(const fsm::RowChange& change, uint64_t index) {
  const auto after = RowIn<Row>(change.after);
  if (!after.has_value()) return true;
  return after->modify_index() == index &&
         (after->create_index() == index) == (change.before == nullptr);
}

}  // namespace

void JobRules::Fail(absl::string_view invariant, const Allocation& allocation,
                    absl::string_view what) {
  findings_.Report(invariant, absl::StrCat(jobs::NameOf(allocation), " (",
                                           allocation.id(), ") ", what));
}

void JobRules::CheckIndexes(uint64_t index,
                            absl::Span<const fsm::RowChange> changes) {
  for (const fsm::RowChange& change : changes) {
    if (HasRightIndexes<Allocation>(change, index) &&
        HasRightIndexes<jobs::JobRecord>(change, index) &&
        HasRightIndexes<jobs::Evaluation>(change, index) &&
        HasRightIndexes<jobs::Deployment>(change, index) &&
        HasRightIndexes<jobs::Host>(change, index))
      continue;
    findings_.Report("job_index",
                     absl::StrCat("entry ", index, " wrote ", change.key(),
                                  " with the wrong create or modify index"));
  }
}

void JobRules::OnEntry(const jobs::JobTables& tables, uint64_t index,
                       absl::Span<const fsm::RowChange> changes) {
  for (const fsm::RowChange& change : changes) {
    const auto before = RowIn<Allocation>(change.before);
    const auto after = RowIn<Allocation>(change.after);
    if (before || after) OnAllocation(tables, index, before, after);
    const auto evaluation = RowIn<jobs::Evaluation>(change.before);
    if (evaluation && change.after == nullptr && jobs::IsOpen(*evaluation)) {
      findings_.Report("job_garbage", absl::StrCat("an open evaluation of ",
                                                   evaluation->job_id(),
                                                   " was garbage-collected"));
    }
  }
  deployments_.OnEntry(tables, index, changes);
  launches_.OnEntry(tables, changes);
  CheckHosts(tables, index);
  CheckNames(tables);
  CheckEvaluations(tables);
}

void JobRules::OnAllocation(const jobs::JobTables& tables, uint64_t index,
                            const std::optional<Allocation>& before,
                            const std::optional<Allocation>& after) {
  if (!after.has_value()) {
    if (Runs(*before) || before->fence_ns() > 0) {
      Fail("job_garbage", *before,
           "was garbage-collected but may still be running");
    }
    return;
  }
  if (!before.has_value()) return OnPlaced(tables, *after);
  if ((before->stop() != jobs::STOP_REASON_NONE &&
       after->stop() != before->stop()) ||
      (!Runs(*before) && after->status() != before->status())) {
    Fail("job_finality", *after, "became active again after it finished");
  }
  if (after->succeeded()) succeeded_.insert(TurnOf(*after));
  const bool given_up = Runs(*before) &&
                        after->status() == jobs::CLIENT_STATUS_LOST &&
                        after->report_revision() == before->report_revision();
  if (given_up) lost_.insert(after->id());
  if (!after->healthy()) {
    healthy_since_.erase(after->id());
  } else {
    healthy_since_.try_emplace(after->id(), index);
    on_trial_.erase(after->id());
  }
}

void JobRules::OnPlaced(const jobs::JobTables& tables,
                        const Allocation& placed) {
  const jobs::Host* host = tables.FindHost(placed.host_id());
  if (host == nullptr || host->down_index() != 0 || host->ineligible()) {
    return Fail("job_placement", placed,
                "is on a host that is down or ineligible");
  }
  const jobs::JobVersion* version = tables.FindCurrent(placed.job_id());
  const jobs::Group* wanted =
      version == nullptr || version->stop() || jobs::IsParent(version->job())
          ? nullptr
          : jobs::FindGroup(version->job(), placed.group());
  if (wanted == nullptr ||
      placed.slot() >=
          (placed.canary() ? wanted->update().canaries() : wanted->count()) ||
      (version->index() != placed.version_index() &&
       FallbackOf(tables, *version, placed.group()) !=
           &tables.VersionOf(placed))) {
    return Fail("job_placement", placed, "is not wanted by its job");
  }
  if (!jobs::MayKeep(tables.VersionOf(placed).job(), tables.GroupOf(placed),
                     *host)) {
    Fail("job_placement", placed, "is on a host that its version rules out");
  }
  if (placed.canary()) canaries_.insert(placed.id());
  CheckVictims(tables, placed);
  if (placed.cause() == jobs::CAUSE_REBALANCE) OnRebalanced(tables, placed);
  if (!open_evaluations_.contains(placed.evaluation_id())) {
    Fail("job_placement", placed, "has no open evaluation");
  }
  if (succeeded_.contains(TurnOf(placed))) {
    Fail("job_once", placed, "repeats work that has already succeeded");
  }
  if (placed.cause() == jobs::CAUSE_UPDATE) OnUpdated(tables, placed);
  const Allocation* previous = tables.FindAllocation(placed.previous_id());
  if (previous != nullptr && previous->status() == jobs::CLIENT_STATUS_FAILED &&
      previous->version_index() == placed.version_index() &&
      (previous->stop() == jobs::STOP_REASON_NONE ||
       previous->stop() == jobs::STOP_REASON_RESCHEDULED)) {
    OnRescheduled(tables, placed);
  }
}

// Checks the reschedule policy. The count of attempts never resets if the
// interval is longer than any run. The slot model checks shorter intervals.
void JobRules::OnRescheduled(const jobs::JobTables& tables,
                             const Allocation& placed) {
  if (tables.FindEvaluation(placed.evaluation_id())->force_reschedule()) return;
  const jobs::ReschedulePolicy& policy = tables.GroupOf(placed).reschedule();
  const uint32_t count = ++reschedules_[TurnOf(placed)];
  if (!policy.unlimited() && count > policy.attempts() &&
      Nanoseconds(policy.interval_ns()) > Seconds(3600)) {
    Fail("job_reschedule", placed, "exceeds the allowed number of reschedules");
  }
  const int64_t waited_ms =
      placed.create_unix_ms() -
      tables.FindAllocation(placed.previous_id())->finish_unix_ms();
  if (clocks_are_right_ && waited_ms + kClocksDifferMs <
                               Nanoseconds(policy.delay_ns()).milliseconds()) {
    Fail("job_reschedule", placed,
         absl::StrCat("was placed only ", waited_ms, " ms after the failure"));
  }
}

// Checks max_parallel. An update counts only if the replaced allocation has
// been healthy since before the new job version was registered. The scheduler
// may not have seen later health changes when it made its plan.
void JobRules::OnUpdated(const jobs::JobTables& tables,
                         const Allocation& placed) {
  const auto since = healthy_since_.find(placed.previous_id());
  if (since == healthy_since_.end() || since->second > placed.version_index()) {
    return;
  }
  on_trial_.insert(placed.id());
  const auto on_trial = std::count_if(
      on_trial_.begin(), on_trial_.end(), [&](const std::string& id) {
        const Allocation* other = tables.FindAllocation(id);
        return other != nullptr && jobs::IsLive(*other) &&
               other->cause() == jobs::CAUSE_UPDATE &&
               other->version_index() == placed.version_index() &&
               other->group() == placed.group();
      });
  const uint32_t max = tables.GroupOf(placed).update().max_parallel();
  if (max != 0 && on_trial > max) {
    Fail("job_pace", placed,
         absl::StrCat("makes ", on_trial,
                      " concurrent updates, but the limit is ", max));
  }
}

void JobRules::OnRebalanced(const jobs::JobTables& tables,
                            const Allocation& placed) {
  if (healthy_since_.contains(placed.previous_id()))
    on_trial_.insert(placed.id());
  const jobs::Group& group = tables.GroupOf(placed);
  uint32_t wave = 0;
  for (const Allocation* other : tables.AllocationsOf(placed.job_id())) {
    const bool moves = other->cause() == jobs::CAUSE_REBALANCE &&
                       jobs::IsLive(*other) &&
                       other->group() == placed.group() &&
                       other->version_index() == placed.version_index() &&
                       on_trial_.contains(other->id());
    wave += moves ? 1 : 0;
  }
  const uint32_t max = group.migrate().max_parallel();
  if (!group.rebalance() || (max != 0 && wave > max)) {
    Fail("job_rebalance", placed,
         absl::StrCat("is one of ", wave, " that move"));
  }
}

void JobRules::CheckVictims(const jobs::JobTables& tables,
                            const Allocation& placed) {
  const jobs::Job& job = tables.VersionOf(placed).job();
  for (const std::string& id : placed.victims()) {
    const Allocation& victim = *tables.FindAllocation(id);
    if (!jobs::Preempts(tables.config(), job.type()) ||
        victim.host_id() != placed.host_id() ||
        tables.VersionOf(victim).job().priority() + 10 > job.priority()) {
      Fail("job_preemption", victim,
           "was preempted but is not eligible for preemption");
    }
  }
}

// Checks the resource use of each host. An allocation that is still withheld
// from its agent (`held`) has no process yet, while a stopping allocation still
// has one.
void JobRules::CheckHosts(const jobs::JobTables& tables, uint64_t index) {
  std::map<absl::string_view, HostUsage> wanted;
  std::map<absl::string_view, HostUsage> running;
  std::map<absl::string_view, int64_t> taken_mb;
  for (const auto& [id, allocation] : tables.allocations()) {
    if (!Runs(allocation)) continue;
    const jobs::Host* host = tables.FindHost(allocation.host_id());
    if (host == nullptr || host->down_index() != 0) {
      return Fail("job_placement", allocation, "is on a host that is gone");
    }
    if (host->events().rbegin()->index() == index &&
        host->events().rbegin()->message() == "Node drain complete" &&
        (!sparing_.contains(host->id()) ||
         tables.VersionOf(allocation).job().type() != jobs::JOB_TYPE_SYSTEM)) {
      Fail("job_drain", allocation, "runs on a host whose drain is complete");
    }
    if (jobs::IsLive(allocation)) wanted[host->id()].Add(allocation);
    if (!allocation.held()) running[host->id()].Add(allocation);
    taken_mb[host->id()] +=
        static_cast<int64_t>(allocation.resources().memory_mb());
  }
  for (const auto& [id, host] : tables.hosts()) {
    if (host.drain().ignore_system_jobs()) {
      sparing_.insert(id);
    } else {
      sparing_.erase(id);
    }
    const jobs::Resources& capacity = host.facts().capacity();
    for (const HostUsage* burden : {&wanted[id], &running[id]}) {
      if (burden->cpu_mhz <= capacity.cpu_mhz() &&
          burden->memory_mb <= capacity.memory_mb() && !burden->clash) {
        continue;
      }
      findings_.Report(
          "job_fit",
          absl::StrCat(
              host.facts().name(),
              burden->clash ? " assigns a port twice" : " is over capacity",
              ": ", burden->cpu_mhz, " of ", capacity.cpu_mhz(), " MHz and ",
              burden->memory_mb, " of ", capacity.memory_mb(),
              " MB are used by ", absl::StrJoin(burden->allocations, ", ")));
    }
    if (taken_mb[id] != tables.IndexOfHost(id).used.memory_mb) {
      findings_.Report(
          "job_counts",
          absl::StrCat("the recorded resource use of ", host.facts().name(),
                       " does not match its rows"));
    }
  }
}

// Checks that one allocation of a name runs at a time. Only a promoted canary
// may run alongside its predecessors.
void JobRules::CheckPlacementKey(const jobs::JobTables& tables,
                                 std::vector<const Allocation*> placement) {
  std::sort(placement.begin(), placement.end(),
            [](const Allocation* a, const Allocation* b) {
              return a->serial() < b->serial();
            });
  int live = 0;
  int released = 0;  // Allocations that may have processes.
  for (const Allocation* one : placement) {
    live += jobs::IsLive(*one) ? 1 : 0;
    const bool may_run = !one->held() && (Runs(*one) || one->fence_ns() > 0);
    const bool promoted = !one->canary() && WasCanary(one->id());
    if (live > 1 || (may_run && released > 0 && !promoted)) {
      Fail("job_name", *one, "is a second allocation with the same name");
    }
    released += may_run ? 1 : 0;
    const bool awaits =
        std::any_of(one->awaited().begin(), one->awaited().end(),
                    [&tables](const std::string& id) {
                      const Allocation* other = tables.FindAllocation(id);
                      return other != nullptr && Runs(*other);
                    });
    if (one->held() && released == 0 && !awaits) {
      Fail("job_name", *one, "is held back but waits for no allocation");
    }
  }
}

void JobRules::CheckNames(const jobs::JobTables& tables) {
  // Both maps are keyed by job, group, and either a placement or a status.
  using Key = std::tuple<absl::string_view, absl::string_view, uint64_t>;
  std::map<Key, std::vector<const Allocation*>> placements;
  std::map<Key, uint32_t> by_status;
  for (const auto& [id, allocation] : tables.allocations()) {
    if (tables.FindVersion(allocation.version_index()) == nullptr ||
        tables.FindEvaluation(allocation.evaluation_id()) == nullptr ||
        (!allocation.deployment_id().empty() &&
         tables.FindDeployment(allocation.deployment_id()) == nullptr)) {
      Fail("job_references", allocation,
           "has lost its version, evaluation or deployment");
    }
    ++by_status[{allocation.job_id(), allocation.group(), allocation.status()}];
    placements[{allocation.job_id(), allocation.group(),
                jobs::PlacementKeyOf(allocation)}]
        .push_back(&allocation);
  }
  for (auto& [key, placement] : placements)
    CheckPlacementKey(tables, std::move(placement));
  for (const auto& [key, count] : by_status) {
    const auto& [job_id, group, status] = key;
    if (tables.IndexOfJob(std::string(job_id))
            .groups.at(std::string(group))
            .by_status[status] != count) {
      findings_.Report("job_counts", absl::StrCat("the summary of ", job_id,
                                                  " does not match its rows"));
    }
  }
}

void JobRules::CheckEvaluations(const jobs::JobTables& tables) {
  open_evaluations_.clear();
  std::set<std::pair<std::string, bool>> waiting;
  for (const auto& [id, evaluation] : tables.evaluations()) {
    if (!jobs::IsOpen(evaluation)) continue;
    open_evaluations_.insert(id);
    const bool blocked = evaluation.status() == jobs::EVALUATION_STATUS_BLOCKED;
    if (!blocked && evaluation.wait_until_unix_ms() == 0) continue;
    if (waiting.emplace(evaluation.job_id(), blocked).second) continue;
    findings_.Report(
        "job_evaluations",
        absl::StrCat(evaluation.job_id(), " has two evaluations that are ",
                     blocked ? "blocked" : "delayed"));
  }
}

}  // namespace jaco::sim
