// Applies plans and creates their follow-up evaluations.

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/change.h"

namespace jaco::jobs {
namespace {

// Returns the job's open evaluations that match `wanted`. The list is a copy,
// because saving an evaluation modifies the index.
std::vector<const Evaluation*> OpenOnes(const JobIndex& job,
                                        bool (*wanted)(const Evaluation&)) {
  std::vector<const Evaluation*> found;
  for (const auto& [key, open] : job.open) {
    if (wanted(*open)) found.push_back(open);
  }
  return found;
}

// Returns true if the job was stopped with no_shutdown_delay. The plan of any
// evaluation may carry out that stop. `version` is null for a purged job.
bool SkipsShutdownDelay(const JobIndex& job, const JobVersion* version) {
  if (version != nullptr && !version->stop()) return false;
  for (const auto& [key, open] : job.open) {
    if (open->no_shutdown_delay() &&
        (version == nullptr || open->version_index() == version->index()))
      return true;
  }
  return false;
}

}  // namespace

void Change::Carry(const Plan& plan) {
  if (plan.evaluation_id().empty()) {
    Wake(plan.job_id(), "sweep");
    return;
  }
  const Evaluation* evaluation = tables_.FindEvaluation(plan.evaluation_id());
  if (evaluation == nullptr || !IsOpen(*evaluation) ||
      evaluation->job_id() != plan.job_id()) {
    return;
  }
  const JobVersion* version = tables_.FindCurrent(plan.job_id());
  if (plan.version_index() != (version == nullptr ? 0 : version->index())) {
    return;
  }
  const bool skips_delay =
      SkipsShutdownDelay(tables_.IndexOfJob(plan.job_id()), version);
  for (const Stop& stop : plan.stops()) {
    const Allocation* allocation = tables_.FindAllocation(stop.id());
    if (allocation == nullptr || !IsLive(*allocation)) continue;
    if (stop.reason() == STOP_REASON_NONE) continue;
    const AllocationEdit stopped(*allocation);
    stopped->set_no_shutdown_delay(skips_delay);
    Halt(stopped, stop.reason());
  }
  bool whole = !plan.more();
  if (version != nullptr && !version->stop()) {
    for (const DesiredTotal& total : plan.totals()) SetTotal(*version, total);
    for (const std::string& id : plan.updates()) whole &= Update(id, *version);
    for (const std::string& id : plan.adoptions()) whole &= Adopt(id, *version);
    for (const Placement& placement : plan.placements()) {
      whole &= Place(placement, plan, *version);
    }
  }
  if (whole && evaluation->modify_index() == plan.evaluation_modify_index()) {
    Close(plan);
  }
}

// Completes the plan's evaluation. This does not mean that everything was
// placed: a blocked evaluation retries the rest.
void Change::Close(const Plan& plan) {
  const Evaluation& planned = *tables_.FindEvaluation(plan.evaluation_id());
  const bool was_blocked = planned.status() == EVALUATION_STATUS_BLOCKED;
  const std::string blocked_id = KeepBlocked(plan);
  if (!was_blocked) {
    Amend(planned, [&](Evaluation& evaluation) {
      evaluation.set_status(EVALUATION_STATUS_COMPLETE);
      *evaluation.mutable_unplaced() = plan.unplaced();
      evaluation.set_blocked_id(blocked_id);
    });
  }
  KeepDelayed(plan);
}

// Ensures that the job has exactly one blocked evaluation if anything is
// unplaced, and none otherwise. Returns its ID.
std::string Change::KeepBlocked(const Plan& plan) {
  std::vector<const Evaluation*> blocked = OpenOnes(
      tables_.IndexOfJob(plan.job_id()), [](const Evaluation& evaluation) {
        return evaluation.status() == EVALUATION_STATUS_BLOCKED;
      });
  if (plan.unplaced().empty()) {
    const auto close = [&plan](Evaluation& evaluation) {
      const bool own = evaluation.id() == plan.evaluation_id();
      evaluation.set_status(own ? EVALUATION_STATUS_COMPLETE
                                : EVALUATION_STATUS_CANCELED);
      evaluation.set_description(own ? ""
                                     : absl::StrCat("evaluation \"",
                                                    plan.evaluation_id(),
                                                    "\" successful"));
      evaluation.clear_unplaced();
    };
    for (const Evaluation* known : blocked) Amend(*known, close);
    return "";
  }
  Evaluation evaluation = NewEvaluation(plan.job_id(), "queued-allocs");
  if (!blocked.empty()) {
    Amend(*blocked.front(), [&](Evaluation& known) {
      known.set_priority(evaluation.priority());
      *known.mutable_unplaced() = plan.unplaced();
    });
    return blocked.front()->id();
  }
  evaluation.set_previous_id(plan.evaluation_id());
  evaluation.set_status(EVALUATION_STATUS_BLOCKED);
  evaluation.set_description("created to place remaining allocations");
  *evaluation.mutable_unplaced() = plan.unplaced();
  std::string id = evaluation.id();
  Save(std::move(evaluation));
  return id;
}

// Ensures that the job has exactly one delayed evaluation if a reschedule is
// pending, and none otherwise.
void Change::KeepDelayed(const Plan& plan) {
  bool wanted = plan.wait_until_unix_ms() != 0;
  for (const Evaluation* known :
       OpenOnes(tables_.IndexOfJob(plan.job_id()), [](const Evaluation& open) {
         return open.wait_until_unix_ms() != 0;
       })) {
    if (known->wait_until_unix_ms() == plan.wait_until_unix_ms()) {
      wanted = false;
      continue;
    }
    Amend(*known, [](Evaluation& evaluation) {
      evaluation.set_status(EVALUATION_STATUS_CANCELED);
      evaluation.set_description(
          "canceled after more recent eval was processed");
    });
  }
  if (!wanted) return;
  Evaluation evaluation = NewEvaluation(plan.job_id(), "alloc-reschedule");
  evaluation.set_description("created for delayed rescheduling");
  evaluation.set_previous_id(plan.evaluation_id());
  evaluation.set_wait_until_unix_ms(plan.wait_until_unix_ms());
  Save(std::move(evaluation));
}

}  // namespace jaco::jobs
