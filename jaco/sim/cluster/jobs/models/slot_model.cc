#include "jaco/sim/cluster/jobs/models/slot_model.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"

namespace jaco::sim {
namespace {

// Returns a group without the settings that are updated in place, so that any
// other setting counts as destructive.
std::string WithoutInPlaceSettings(const jobs::Job& job,
                                   const std::string& name) {
  jobs::Job rest;
  *rest.mutable_meta() = job.meta();
  jobs::Group& group = *rest.add_groups() = *jobs::FindGroup(job, name);
  group.clear_count();
  group.clear_constraints();
  group.clear_affinities();
  group.clear_spreads();
  group.clear_restart();
  group.clear_reschedule();
  group.clear_update();
  group.clear_migrate();
  group.clear_rebalance();
  group.clear_shutdown_delay_ns();
  for (int i = group.services_size() - 1; i >= 0; --i) {
    jobs::Service& service = *group.mutable_services(i);
    service.clear_name();
    service.clear_tags();
    service.clear_canary_tags();
    service.clear_address();
    service.clear_meta();
    service.clear_canary_meta();
    if (service.checks().empty())
      group.mutable_services()->DeleteSubrange(i, 1);
  }
  for (jobs::Task& task : *group.mutable_tasks()) {
    task.clear_constraints();
    task.clear_affinities();
    task.clear_restart();
    task.clear_leader();
    task.clear_renders_on_restart();
    task.clear_shutdown_delay_ns();
    if (group.stop_on_client_after_ns() != 0) continue;
    task.clear_kill_signal();
    task.clear_kill_timeout_ns();
  }
  return rest.SerializeAsString();
}

class SlotPredictor {
 public:
  SlotPredictor(const jobs::JobTables& tables, const jobs::JobVersion& version,
                const jobs::Group& group, bool force_reschedule)
      : tables_(tables),
        version_(version),
        job_(version.job()),
        group_(group),
        force_reschedule_(force_reschedule),
        held_back_(HeldBack(tables, version, group.name())),
        fallback_(FallbackOf(tables, version, group.name())) {
    const jobs::Deployment* deployment = tables.FindDeployment(version);
    deploying_ = IsInProgress(deployment) &&
                 jobs::FindGroup(*deployment, group.name()) != nullptr;
    if (deploying_ && held_back_ != nullptr && !held_back_->promoted())
      canaries_ = held_back_->desired_canaries();
  }

  std::vector<GroupSlot> Predict() {
    for (const jobs::Allocation* one : tables_.AllocationsOf(job_.id())) {
      if (one->group() != group_.name()) continue;
      At(one->host_seat(), one->canary(), one->slot()).history.push_back(one);
    }
    for (uint32_t i = 0; i < canaries_; ++i) At(0, true, i);
    for (uint32_t i = 0; i < group_.count(); ++i) {
      if (!jobs::IsOnEveryHost(job_.type())) {
        At(0, false, i);
        continue;
      }
      for (const auto& [id, host] : tables_.hosts()) {
        if (MeetsConstraints(job_, group_, host))
          At(host.create_index(), false, i).only = &host;
      }
    }
    std::vector<GroupSlot> result;
    for (auto& [key, slot] : slots_) {
      Decide(slot);
      result.push_back(std::move(slot));
    }
    return result;
  }

 private:
  GroupSlot& At(uint64_t node, bool canary, uint32_t index) {
    GroupSlot& slot = slots_[{node, canary, index}];
    slot.index = index;
    slot.canary = canary;
    return slot;
  }

  bool IsCurrent(const jobs::Allocation* one) const {
    return one != nullptr && one->version_index() == version_.index();
  }

  bool IsWanted(const GroupSlot& slot) const {
    if (slot.done) return false;
    if (jobs::IsOnEveryHost(job_.type())) return slot.only != nullptr;
    return slot.index < (slot.canary ? canaries_ : group_.count());
  }

  bool IsClosed(const GroupSlot& slot) const {
    return slot.only != nullptr && !AcceptsGroup(job_, group_, *slot.only);
  }

  void Decide(GroupSlot& slot) const {
    for (const jobs::Allocation* one : slot.history)
      slot.done |= SucceededFor(*one, version_);
    const jobs::Allocation* newest = slot.newest();
    const bool falls_back =
        fallback_ != nullptr && !slot.canary && !IsCurrent(newest);
    slot.version = falls_back ? fallback_ : &version_;
    if (newest != nullptr && ShouldRun(*newest)) {
      const bool obsolete =
          slot.canary ? !IsCurrent(newest)
                      : newest->version_index() < version_.job_create_index();
      if (IsWanted(slot) && !obsolete) return DecideRunning(slot, *newest);
      slot.stop = jobs::STOP_REASON_NOT_NEEDED;
    }
    if (!IsWanted(slot) || IsClosed(slot)) return;
    if (newest == nullptr && falls_back &&
        slot.index >= jobs::FindGroup(fallback_->job(), group_.name())->count())
      return;
    slot.need = GroupSlot::kPlace;
    if (newest == nullptr || newest->status() != jobs::CLIENT_STATUS_FAILED ||
        newest->stop() != jobs::STOP_REASON_NONE ||
        newest->version_index() != slot.version->index()) {
      return;
    }
    slot.cause = jobs::CAUSE_RESCHEDULE;
    if (force_reschedule_) return;
    const std::optional<Duration> delay =
        PredictRescheduleDelay(tables_.GroupOf(*newest).reschedule(), *newest);
    slot.delay = delay.value_or(Duration());
    if (!delay.has_value()) slot.need = GroupSlot::kGivenUp;
  }

  bool MustLeave(const jobs::Host& host) const {
    if (!host.has_drain()) return false;
    if (jobs::IsBatch(job_.type())) return host.drain().forced();
    if (job_.type() == jobs::JOB_TYPE_SERVICE) return true;
    return !host.drain().ignore_system_jobs() &&
           (host.drain().forced() ||
            !HasUnfinishedAllocations(tables_, host,
                                      /*ignore_system_jobs=*/true));
  }

  void DecideRunning(GroupSlot& slot, const jobs::Allocation& one) const {
    const jobs::Host& host = *tables_.FindHost(one.host_id());
    const auto replace = [&](jobs::Cause cause) {
      const bool restarted = absl::c_any_of(
          one.tasks(),
          [](const jobs::TaskState& task) { return task.restarts() > 0; });
      slot.need = GroupSlot::kPlace;
      slot.cause = cause;
      slot.paced = !jobs::IsBatch(job_.type()) && !host.drain().forced() &&
                   one.status() == jobs::CLIENT_STATUS_RUNNING &&
                   (one.healthy() || !restarted);
    };
    if (MustLeave(host)) {
      if (slot.only == nullptr) return replace(jobs::CAUSE_MIGRATION);
      slot.stop = jobs::STOP_REASON_MIGRATION;
    } else if (IsCurrent(&one)) {
      slot.need = GroupSlot::kKeep;
    } else if (MeetsConstraints(job_, group_, host) &&
               !IsDestructiveChange(tables_.VersionOf(one).job(), job_,
                                    group_.name())) {
      slot.need = GroupSlot::kUpdateInPlace;
    } else if (held_back_ != nullptr || IsClosed(slot)) {
      slot.need = GroupSlot::kOutdated;
    } else {
      replace(jobs::CAUSE_UPDATE);
    }
  }

  const jobs::JobTables& tables_;
  const jobs::JobVersion& version_;
  const jobs::Job& job_;
  const jobs::Group& group_;
  const bool force_reschedule_;
  const jobs::GroupDeployment* const held_back_;
  const jobs::JobVersion* const fallback_;
  bool deploying_ = false;
  uint32_t canaries_ = 0;
  std::map<std::tuple<uint64_t, bool, uint32_t>, GroupSlot> slots_;
};

}  // namespace

std::vector<GroupSlot> PredictSlots(const jobs::JobTables& tables,
                                    const jobs::JobVersion& version,
                                    const jobs::Group& group,
                                    bool force_reschedule) {
  return SlotPredictor(tables, version, group, force_reschedule).Predict();
}

bool IsDestructiveChange(const jobs::Job& before, const jobs::Job& after,
                         const std::string& group) {
  return WithoutInPlaceSettings(before, group) !=
         WithoutInPlaceSettings(after, group);
}

void PredictUnchangedSince(const jobs::JobVersion* before,
                           jobs::JobVersion& next) {
  next.clear_unchanged_since();
  if (before == nullptr || before->stop() || next.stop() ||
      !jobs::IsBatch(next.job().type()) || jobs::IsParent(next.job()))
    return;
  for (const jobs::Group& group : next.job().groups()) {
    const bool same =
        jobs::FindGroup(before->job(), group.name()) != nullptr &&
        !IsDestructiveChange(before->job(), next.job(), group.name());
    next.add_unchanged_since(same ? UnchangedSince(*before, group.name())
                                  : next.index());
  }
}

std::optional<Duration> PredictRescheduleDelay(
    const jobs::ReschedulePolicy& policy, const jobs::Allocation& failed) {
  uint32_t attempts = 0;
  int64_t last_ns = 0;
  int64_t second_last_ns = 0;
  int64_t age_ms = 0;
  for (const jobs::Reschedule& event : failed.reschedules()) {
    if (event.of_move()) continue;
    age_ms = failed.finish_unix_ms() - event.unix_ms();
    if (age_ms < Nanoseconds(policy.interval_ns()).milliseconds()) ++attempts;
    second_last_ns = std::exchange(last_ns, event.delay_ns());
  }
  if (!policy.unlimited() && attempts >= policy.attempts()) return std::nullopt;
  // The back-off starts over once an allocation has outlived max_delay.
  if (policy.delay_function() == jobs::DELAY_FUNCTION_CONSTANT ||
      age_ms > Nanoseconds(policy.max_delay_ns()).milliseconds()) {
    return Nanoseconds(policy.delay_ns());
  }
  int64_t step_ns = last_ns;
  if (policy.delay_function() == jobs::DELAY_FUNCTION_FIBONACCI)
    step_ns = second_last_ns > last_ns ? 0 : second_last_ns;
  return Nanoseconds(std::max(
      policy.delay_ns(), std::min(last_ns + step_ns, policy.max_delay_ns())));
}

bool HasUnfinishedAllocations(const jobs::JobTables& tables,
                              const jobs::Host& host, bool ignore_system_jobs) {
  return absl::c_any_of(tables.allocations(), [&](const auto& row) {
    const jobs::Allocation& one = row.second;
    return IsUnfinished(one) && one.host_id() == host.id() &&
           (!ignore_system_jobs ||
            tables.VersionOf(one).job().type() != jobs::JOB_TYPE_SYSTEM);
  });
}

jobs::JobStatus PredictJobStatus(const jobs::JobTables& tables,
                                 const std::string& id) {
  const jobs::JobVersion& current = *tables.FindCurrent(id);
  if (!current.stop() && (jobs::IsParent(current.job()) ||
                          current.job().type() == jobs::JOB_TYPE_SYSTEM))
    return jobs::JobStatus::kRunning;
  for (const jobs::Allocation* one : tables.AllocationsOf(id)) {
    if (IsUnfinished(*one)) return jobs::JobStatus::kRunning;
  }
  return tables.IndexOfJob(id).open.empty() ? jobs::JobStatus::kDead
                                            : jobs::JobStatus::kPending;
}

}  // namespace jaco::sim
