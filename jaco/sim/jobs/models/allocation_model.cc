#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/jobs/models/job_entry.h"
#include "jaco/sim/jobs/models/object_models.h"

namespace jaco::sim {
namespace {

// Returns the fields that the model predicts.
jobs::Allocation ModelledPartOf(const jobs::Allocation& one) {
  jobs::Allocation part;
  part.set_version_index(one.version_index());
  part.set_status(one.status());
  part.set_stop(one.stop());
  part.set_healthy(one.healthy());
  part.set_succeeded(one.succeeded());
  part.set_verdict(one.verdict());
  part.set_deployment_id(one.deployment_id());
  part.set_report_revision(one.report_revision());
  part.set_fence_ns(one.fence_ns());
  part.set_finish_unix_ms(one.finish_unix_ms());
  *part.mutable_ports() = one.ports();
  *part.mutable_checks() = one.checks();
  return part;
}

// Returns the ID of the deployment that a new or updated allocation joins.
std::string DeploymentToJoin(const JobEntry& entry,
                             const jobs::Allocation& one) {
  const jobs::Deployment* deployment =
      entry.before.FindDeployment(entry.after.VersionOf(one));
  return IsInProgress(deployment) &&
                 jobs::FindGroup(*deployment, one.group()) != nullptr
             ? deployment->id()
             : "";
}

class AllocationPredictor {
 public:
  AllocationPredictor(const JobEntry& entry, const jobs::Allocation& before,
                      const jobs::Allocation& after)
      : entry_(entry),
        before_(before),
        after_(after),
        group_(entry.after.GroupOf(after)),
        next_(ModelledPartOf(before)) {}

  const jobs::Allocation& Predict() {
    const jobs::Command& command = entry_.command;
    const std::string& id = before_.id();
    for (const jobs::Report& report : command.reports().reports()) {
      if (report.id() == id) OnReport(report);
    }
    const jobs::Host* host = entry_.after.FindHost(before_.host_id());
    if (IsUnfinished(next_) && (host == nullptr || host->down_index() != 0))
      OnLost();
    if (absl::c_linear_search(command.expiries().fences(), id))
      next_.set_fence_ns(0);
    if (command.allocation_stop().id() == id) Stop(jobs::STOP_REASON_OPERATOR);
    const auto& verdicts = command.deployment_change().verdicts();
    if (absl::c_linear_search(verdicts.healthy(), id))
      next_.set_verdict(jobs::VERDICT_HEALTHY);
    if (absl::c_linear_search(verdicts.unhealthy(), id))
      next_.set_verdict(jobs::VERDICT_UNHEALTHY);
    if (command.has_plans() &&
        after_.version_index() != before_.version_index())
      OnUpdateInPlace();
    // The plan model decides which allocations a plan stops. A held allocation
    // is also dropped if its predecessor succeeds after all.
    if (after_.stop() != jobs::STOP_REASON_NONE &&
        (command.has_plans() || (before_.held() && IsBatch())))
      Stop(after_.stop());
    return next_;
  }

 private:
  bool IsBatch() const {
    return jobs::IsBatch(entry_.after.VersionOf(after_).job().type());
  }
  bool IsManual() const {
    return group_.update().health_check() == jobs::HEALTH_CHECK_MANUAL;
  }

  void Finish(jobs::ClientStatus status) {
    next_.set_status(status);
    next_.set_healthy(false);
    next_.set_finish_unix_ms(entry_.unix_ms);
  }

  void Stop(jobs::StopReason reason) {
    if (next_.stop() != jobs::STOP_REASON_NONE) return;
    next_.set_stop(reason);
    // The same command may have released the allocation before stopping it.
    if (before_.held() && (after_.held() || !IsUnfinished(after_)))
      Finish(jobs::CLIENT_STATUS_COMPLETE);
  }

  void OnLost() {
    if (ShouldRun(next_)) next_.set_stop(jobs::STOP_REASON_LOST);
    Finish(jobs::CLIENT_STATUS_LOST);
    if (group_.stop_on_client_after_ns() == 0 ||
        (before_.held() && after_.fence_ns() == 0))
      return;
    for (const jobs::Task& task : group_.tasks()) {
      const int64_t running_ns =
          group_.stop_on_client_after_ns() + task.kill_timeout_ns();
      next_.set_fence_ns(std::max(
          next_.fence_ns(), running_ns * 9 / 8 + Seconds(1).nanoseconds()));
    }
  }

  void OnUpdateInPlace() {
    next_.set_version_index(entry_.after.FindCurrent(after_.job_id())->index());
    next_.set_deployment_id(DeploymentToJoin(entry_, after_));
    const bool healthy =
        !next_.deployment_id().empty() && before_.healthy() &&
        (!IsManual() || before_.verdict() == jobs::VERDICT_HEALTHY);
    next_.set_verdict(healthy ? jobs::VERDICT_HEALTHY : jobs::VERDICT_NONE);
  }

  void OnReport(const jobs::Report& report) {
    const jobs::Host* host = entry_.before.FindHost(before_.host_id());
    if (host == nullptr || report.revision() >> 32 != host->start_count() ||
        report.revision() <= next_.report_revision())
      return;
    const bool undecided =
        ShouldRun(next_) && next_.verdict() == jobs::VERDICT_NONE &&
        IsInProgress(entry_.before.FindDeployment(next_.deployment_id()));
    if (report.status() > jobs::CLIENT_STATUS_RUNNING) {
      if (!IsUnfinished(next_) && next_.status() != jobs::CLIENT_STATUS_LOST)
        return;
      if (IsUnfinished(next_)) Finish(report.status());
      if (undecided && report.status() == jobs::CLIENT_STATUS_FAILED)
        next_.set_verdict(jobs::VERDICT_UNHEALTHY);
      if (report.succeeded() && IsBatch()) next_.set_succeeded(true);
      next_.set_fence_ns(0);
      return next_.set_report_revision(report.revision());
    }
    if (!IsUnfinished(next_)) return;
    const bool overdue =
        !report.healthy() && report.overdue_version() == next_.version_index();
    if (overdue && ShouldRun(next_) &&
        before_.cause() == jobs::CAUSE_REBALANCE &&
        next_.deployment_id().empty())
      return Stop(jobs::STOP_REASON_REBALANCED);
    if (undecided && !IsManual() && (overdue || report.healthy()))
      next_.set_verdict(overdue ? jobs::VERDICT_UNHEALTHY
                                : jobs::VERDICT_HEALTHY);
    next_.set_status(report.status());
    next_.set_healthy(report.healthy());
    next_.set_report_revision(report.revision());
    *next_.mutable_checks() = report.checks();
  }

  const JobEntry& entry_;
  const jobs::Allocation& before_;
  const jobs::Allocation& after_;
  const jobs::Group& group_;
  jobs::Allocation next_;
};

// Checks that a new allocation inherits the reschedules of its name under its
// version.
std::string CheckRescheduleHistory(const JobEntry& entry,
                                   const jobs::Allocation& previous,
                                   const jobs::Allocation& placed) {
  constexpr int kKeptBeyondAttempts = 6;
  jobs::Allocation expected;
  for (const auto* events :
       {&previous.other_reschedules(), &previous.reschedules()}) {
    for (const jobs::Reschedule& event : *events) {
      if (event.version_index() == placed.version_index())
        *expected.add_reschedules() = event;
    }
  }
  for (const jobs::Plan& plan : entry.command.plans().plans()) {
    for (const jobs::Placement& placement : plan.placements()) {
      if (placement.id() != placed.id() ||
          placement.cause() != jobs::CAUSE_RESCHEDULE)
        continue;
      jobs::Reschedule& event = *expected.add_reschedules();
      event.set_unix_ms(entry.unix_ms);
      event.set_previous_id(previous.id());
      event.set_previous_host_id(previous.host_id());
      event.set_delay_ns(placement.delay_ns());
      event.set_version_index(placed.version_index());
      const int kept =
          kKeptBeyondAttempts +
          static_cast<int>(entry.after.GroupOf(placed).reschedule().attempts());
      expected.mutable_reschedules()->DeleteSubrange(
          0, std::max(0, expected.reschedules_size() - kept));
    }
  }
  jobs::Allocation actual;
  *actual.mutable_reschedules() = placed.reschedules();
  return FieldDifferences(expected, actual);
}

std::string CheckOneAllocation(const JobEntry& entry,
                               const jobs::Allocation& after) {
  const jobs::Allocation* before = entry.before.FindAllocation(after.id());
  if (before == nullptr || before->version_index() != after.version_index()) {
    std::set<std::string> services;
    for (const jobs::Service& service : entry.after.GroupOf(after).services())
      services.insert(service.name());
    if (!absl::c_equal(services, after.services()))
      return "it is registered under the wrong service names";
  }
  if (before != nullptr) {
    if (after.reschedules_size() < before->reschedules_size())
      return "it lost its reschedule history";
    if ((before->stop() != after.stop() ||
         before->version_index() != after.version_index()) &&
        IsUnfinished(after) && after.order_index() != entry.index) {
      return "its agent is not told about the change";
    }
    return FieldDifferences(
        AllocationPredictor(entry, *before, after).Predict(),
        ModelledPartOf(after));
  }
  if (after.deployment_id() != DeploymentToJoin(entry, after))
    return "it is in the wrong deployment";
  const jobs::Allocation* previous =
      entry.after.FindAllocation(after.previous_id());
  if (previous == nullptr) return "";
  if (previous->next_id() != after.id())
    return "its predecessor does not refer to it";
  return CheckRescheduleHistory(entry, *previous, after);
}

}  // namespace

std::string CheckAllocationChanges(const JobEntry& entry) {
  const jobs::Command& command = entry.command;
  const bool checks_all = command.has_expiries() ||
                          command.has_allocation_stop() ||
                          command.deployment_change().has_verdicts();
  std::set<absl::string_view> reported;
  for (const jobs::Report& report : command.reports().reports())
    reported.insert(report.id());
  for (const auto& [id, after] : entry.after.allocations()) {
    if (!checks_all && after.modify_index() != entry.index &&
        !reported.contains(id))
      continue;
    const std::string error = CheckOneAllocation(entry, after);
    if (!error.empty())
      return absl::StrCat(AllocationLabel(after), ": ", error);
  }
  return "";
}

}  // namespace jaco::sim
