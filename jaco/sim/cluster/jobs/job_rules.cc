#include "jaco/sim/cluster/jobs/job_rules.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"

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
      clash |= absl::c_linear_search(ports, port.number());
      ports.push_back(port.number());
    }
  }

  uint64_t cpu_mhz = 0;
  uint64_t memory_mb = 0;
  absl::InlinedVector<uint32_t, 8> ports;
  absl::InlinedVector<absl::string_view, 8> allocations;
  bool clash = false;
};

// An allowance above the capacity can only shrink. `placed` is the use of all
// unfinished allocations, each of which fitted when it was placed.
void UpdateAllowance(const jobs::Resources& capacity, const HostUsage& placed,
                     jobs::Resources& allowed) {
  allowed.set_cpu_mhz(std::max(capacity.cpu_mhz(),
                               std::min(allowed.cpu_mhz(), placed.cpu_mhz)));
  allowed.set_memory_mb(std::max(
      capacity.memory_mb(), std::min(allowed.memory_mb(), placed.memory_mb)));
}

template <typename Row>
bool ChangesRowOf(absl::Span<const JobRowChange> changes) {
  return std::ranges::any_of(changes, &JobRowChange::Is<Row>);
}

// Returns false if the entry at `index` wrote a row of this type with the wrong
// indexes.
template <typename Row>
bool HasRightIndexes(const JobRowChange& change, uint64_t index) {
  const auto* after = change.After<Row>();
  if (after == nullptr) return true;
  if (after->modify_index() != index) return false;
  if (after->create_index() != index) return !change.adds();
  // One entry may create a row and then change it.
  return change.adds() || change.Before<Row>()->create_index() == index;
}

}  // namespace

void JobRules::Fail(absl::string_view invariant, const Allocation& allocation,
                    absl::string_view what) {
  findings_.Report(invariant, absl::StrCat(jobs::NameOf(allocation), " (",
                                           allocation.id(), ") ", what));
}

void JobRules::CheckIndexes(uint64_t index,
                            absl::Span<const JobRowChange> changes) {
  for (const JobRowChange& change : changes) {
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
                       absl::Span<const JobRowChange> changes,
                       uint32_t feature_level) {
  for (const JobRowChange& change : changes) {
    const auto before = change.Before<Allocation>();
    const auto* after = change.After<Allocation>();
    if (before || after) OnAllocation(tables, index, before, after);
    if (!change.removes()) continue;
    const auto evaluation = change.Before<jobs::Evaluation>();
    if (evaluation && jobs::IsOpen(*evaluation)) {
      findings_.Report("job_garbage", absl::StrCat("an open evaluation of ",
                                                   evaluation->job_id(),
                                                   " was garbage-collected"));
    }
  }
  deployments_.OnEntry(tables, index, changes, feature_level);
  launches_.OnEntry(tables, changes);
  // The result of a check cannot change unless the rows that it reads do.
  const bool of_allocations = ChangesRowOf<Allocation>(changes);
  if (of_allocations || ChangesRowOf<jobs::Host>(changes))
    CheckHosts(tables, index);
  CheckReferences(tables, changes);
  if (of_allocations) CheckNames(tables);
  CheckSummaries(tables);
  if (ChangesRowOf<jobs::Evaluation>(changes)) CheckEvaluations(tables);
}

void JobRules::OnAllocation(const jobs::JobTables& tables, uint64_t index,
                            const std::optional<Allocation>& before,
                            const Allocation* after) {
  if (after == nullptr) {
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
  if (wanted->every_node() != tables.GroupOf(placed).every_node())
    Fail("job_placement", placed, "falls back across a change of every_node");
  if (jobs::IsOnEveryHost(version->job(), *wanted))
    per_node_.insert(placed.id());
  if (jobs::IsServiceCanary(placed)) canaries_.insert(placed.id());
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
  struct Totals {
    HostUsage wanted;
    HostUsage running;
    HostUsage placed;
  };
  absl::flat_hash_map<const jobs::Host*, Totals> by_host;
  by_host.reserve(tables.hosts().size());
  for (const auto& [id, allocation] : tables.allocations()) {
    if (!Runs(allocation)) continue;
    const jobs::Host* host = tables.FindHost(allocation.host_id());
    if (host == nullptr || host->down_index() != 0) {
      return Fail("job_placement", allocation, "is on a host that is gone");
    }
    if (host->events().rbegin()->index() == index &&
        host->events().rbegin()->message() == "Node drain complete" &&
        (!sparing_.contains(host->id()) ||
         jobs::TypeOfGroup(tables.VersionOf(allocation).job(),
                           tables.GroupOf(allocation)) !=
             jobs::JOB_TYPE_SYSTEM)) {
      Fail("job_drain", allocation, "runs on a host whose drain is complete");
    }
    Totals& totals = by_host[host];
    if (jobs::IsLive(allocation)) totals.wanted.Add(allocation);
    if (!allocation.held()) totals.running.Add(allocation);
    totals.placed.Add(allocation);
  }
  for (const auto& [id, host] : tables.hosts()) {
    if (host.drain().ignore_system_jobs()) {
      sparing_.insert(id);
    } else {
      sparing_.erase(id);
    }
    const Totals& totals = by_host[&host];
    const jobs::Resources& capacity = host.facts().capacity();
    jobs::Resources& allowed = allowances_[id];
    UpdateAllowance(capacity, totals.placed, allowed);
    for (const HostUsage* burden : {&totals.wanted, &totals.running}) {
      if (burden->cpu_mhz <= allowed.cpu_mhz() &&
          burden->memory_mb <= allowed.memory_mb() && !burden->clash) {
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
    if (std::cmp_not_equal(totals.placed.memory_mb,
                           tables.IndexOfHost(id).used.memory_mb)) {
      findings_.Report(
          "job_counts",
          absl::StrCat("the recorded resource use of ", host.facts().name(),
                       " does not match its rows"));
    }
  }
}

// Checks that one allocation of a name runs at a time. Only a promoted canary
// may run alongside its predecessors. `placement` is ordered by age.
void JobRules::CheckPlacementKey(
    const jobs::JobTables& tables,
    absl::Span<const Allocation* const> placement) {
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

// Only a removal can break the references of an unchanged allocation.
void JobRules::CheckReferences(const jobs::JobTables& tables,
                               absl::Span<const JobRowChange> changes) {
  const auto check = [&](const Allocation& allocation) {
    if (tables.FindVersion(allocation.version_index()) == nullptr ||
        tables.FindEvaluation(allocation.evaluation_id()) == nullptr ||
        (!allocation.deployment_id().empty() &&
         tables.FindDeployment(allocation.deployment_id()) == nullptr)) {
      Fail("job_references", allocation,
           "has lost its version, evaluation or deployment");
    }
  };
  if (std::ranges::any_of(changes, &JobRowChange::removes)) {
    for (const auto& [id, allocation] : tables.allocations()) check(allocation);
    return;
  }
  for (const JobRowChange& change : changes) {
    if (const auto* allocation = change.After<Allocation>()) check(*allocation);
  }
}

void JobRules::CheckNames(const jobs::JobTables& tables) {
  std::vector<const Allocation*> holders;
  holders.reserve(tables.allocations().size());
  for (const auto& [id, one] : tables.allocations()) {
    if (Runs(one) || one.held() || one.fence_ns() > 0) holders.push_back(&one);
  }
  const auto name_of = [](const Allocation* one) {
    return std::tuple<jobs::PlacementKey, const std::string&,
                      const std::string&>(jobs::PlacementKeyOf(*one),
                                          one->job_id(), one->group());
  };
  absl::c_sort(holders, [&](const Allocation* a, const Allocation* b) {
    return std::pair(name_of(a), a->serial()) <
           std::pair(name_of(b), b->serial());
  });
  for (absl::Span<const Allocation* const> rest = holders; !rest.empty();) {
    size_t count = 1;
    while (count < rest.size() && name_of(rest[count]) == name_of(rest[0]))
      ++count;
    CheckPlacementKey(tables, rest.first(count));
    rest.remove_prefix(count);
  }
}

void JobRules::CheckSummaries(const jobs::JobTables& tables) {
  struct GroupSummary {
    const Allocation* first = nullptr;
    std::array<uint32_t, jobs::ClientStatus_ARRAYSIZE> by_status = {};
  };
  absl::InlinedVector<GroupSummary, 16> summaries;
  for (const auto& [id, allocation] : tables.allocations()) {
    const Allocation* one = &allocation;
    auto* summary =
        absl::c_find_if(summaries, [one](const GroupSummary& known) {
          return known.first->job_id() == one->job_id() &&
                 known.first->group() == one->group();
        });
    if (summary == summaries.end())
      summary = &summaries.emplace_back(GroupSummary{one});
    ++summary->by_status.at(one->status());
  }
  for (const auto& [first, by_status] : summaries) {
    if (tables.IndexOfGroup(first->job_id(), first->group()).by_status !=
        by_status) {
      findings_.Report("job_counts",
                       absl::StrCat("the summary of ", first->job_id(),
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
