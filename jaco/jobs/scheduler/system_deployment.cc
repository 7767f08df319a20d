#include "jaco/jobs/scheduler/system_deployment.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {
namespace {

bool IsAwaitedGroup(const JobRecord& job, const std::string& group) {
  return absl::c_any_of(job.waiting(), [&group](const WaitingGroup& wait) {
    return absl::c_linear_search(wait.awaited(), group);
  });
}

}  // namespace

uint32_t SystemCanaryCount(const Rolling& update, uint32_t candidates) {
  const uint32_t percent = std::min(update.canaries(), 100U);
  return std::min((percent * candidates + 99) / 100, update.max_parallel());
}

SystemDeployment::SystemDeployment(const JobVersion& version,
                                   const Group& group, const Rollout& rollout)
    : version_(version),
      group_(group),
      active_(IsOnEveryHost(version.job(), group) ? rollout.active() : nullptr),
      awaits_promotion_(active_ != nullptr && rollout.canaries() > 0) {}

void SystemDeployment::CountCurrent(const Allocation& allocation) {
  ++expected_;
  if (!allocation.canary()) return;
  ++canaries_;
  ++candidates_;
}

void SystemDeployment::CountOutdated(Vacancy vacancy, bool is_open) {
  has_outdated_ = true;
  if (!is_open) return;
  ++expected_;
  ++candidates_;
  vacancy.cause = CAUSE_UPDATE;
  if (awaits_promotion_) replaceable_.push_back(vacancy);
}

void SystemDeployment::CountVacancy(const Vacancy& vacancy) {
  if (vacancy.cause == CAUSE_MISSING) ++expected_;
}

void SystemDeployment::CountPlaced(const Vacancy& vacancy) {
  // CountCurrent has already seen a failed canary.
  if (vacancy.cause == CAUSE_RESCHEDULE &&
      vacancy.previous.allocation->canary()) {
    return;
  }
  ++canaries_;
  if (vacancy.cause != CAUSE_UPDATE) ++candidates_;
}

void SystemDeployment::CountUnplaced(const Vacancy& vacancy) {
  if (vacancy.cause == CAUSE_MISSING) --expected_;
}

// A count of 0 ends the wait for promotion, which must not happen merely
// because the nodes are ineligible at the moment.
uint32_t SystemDeployment::DesiredCanaries() const {
  return std::max(SystemCanaryCount(group_.update(), candidates_),
                  has_outdated_ ? 1U : 0U);
}

void SystemDeployment::PlaceCanaries(
    absl::FunctionRef<void(const Vacancy&)> fill) {
  if (!awaits_promotion_ || active_->status() == DEPLOYMENT_STATUS_PAUSED)
    return;
  for (const Vacancy& vacancy : replaceable_) {
    if (canaries_ < DesiredCanaries()) fill(vacancy);
  }
}

// A group may run nowhere, but a version that runs nowhere must not succeed.
// Nor may a version whose group still waits for its dependencies. A group that
// others wait for needs a replica, or no deadline would end their wait.
void SystemDeployment::ReportTotals(const JobTables& tables, Plan& plan) const {
  if (active_ == nullptr) return;
  const GroupDeployment& stage = *FindGroup(*active_, group_.name());
  const bool runs = tables.IndexOfJob(version_.job().id())
                        .live_by_version.contains(version_.index());
  const bool may_be_empty =
      runs && !stage.waits() &&
      !IsAwaitedGroup(*tables.FindJob(version_.job().id()), group_.name());
  const uint32_t total = std::max(expected_, may_be_empty ? 0U : 1U);
  const uint32_t canaries =
      awaits_promotion_ ? DesiredCanaries() : stage.desired_canaries();
  if (stage.desired_total() == total && stage.desired_canaries() == canaries) {
    return;
  }
  DesiredTotal& entry = *plan.add_totals();
  entry.set_group(group_.name());
  entry.set_total(total);
  entry.set_canaries(canaries);
}

}  // namespace jaco::jobs
