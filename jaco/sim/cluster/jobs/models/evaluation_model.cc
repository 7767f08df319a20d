// Predicts which evaluations a command creates, renews and completes.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

// A reason to evaluate a job.
struct EvaluationCause {
  std::string job_id;
  absl::string_view trigger;
  std::string host_id = {};
  // False if the need depends on the order of the changes within the entry.
  bool required = true;
};

// Lists the evaluations that an entry causes without a client asking for them.
class EvaluationCauseFinder {
 public:
  explicit EvaluationCauseFinder(const JobEntry& entry) : entry_(entry) {}

  std::vector<EvaluationCause> Find() && {
    for (const jobs::Report& report : entry_.command.reports().reports())
      OnReport(report.id());
    for (const jobs::Plan& plan : entry_.command.plans().plans()) OnPlan(plan);
    for (const auto& [id, host] : entry_.before.hosts()) OnNode(host);
    if (entry_.command.has_host_register())
      AddSystemJobs(entry_.command.host_register().host_id());
    for (const auto& [id, deployment] : entry_.after.deployments()) {
      if (deployment.modify_index() == entry_.index &&
          deployment.create_index() != entry_.index)
        OnDeployment(*entry_.before.FindDeployment(id), deployment);
    }
    return std::move(causes_);
  }

 private:
  // Returns true if the scheduler may be waiting for the health of the job's
  // allocations.
  bool IsPaced(const jobs::JobVersion& current) const {
    for (const jobs::Allocation* one :
         entry_.after.AllocationsOf(current.job().id())) {
      if (ShouldRun(*one) && one->version_index() != current.index())
        return true;
    }
    return current.job().type() == jobs::JOB_TYPE_SERVICE &&
           (entry_.after.FindJob(current.job().id())->rebalances() ||
            absl::c_any_of(entry_.after.hosts(), [](const auto& row) {
              return row.second.has_drain();
            }));
  }

  void OnReport(const std::string& id) {
    const jobs::Allocation* after = entry_.after.FindAllocation(id);
    if (after == nullptr || after->modify_index() != entry_.index) return;
    const jobs::Allocation& before = *entry_.before.FindAllocation(id);
    const std::string& job_id = before.job_id();
    const jobs::JobVersion* current = entry_.after.FindCurrent(job_id);
    if (!IsUnfinished(before) && after->succeeded())
      causes_.push_back({job_id, "node-update", "", !before.succeeded()});
    if (!ShouldRun(before)) return;
    if (!ShouldRun(*after)) {
      const bool done = after->succeeded() && current != nullptr &&
                        after->version_index() == current->index();
      causes_.push_back({job_id, "alloc-failure", "", !done});
    }
    const bool health_changed = before.healthy() != after->healthy() ||
                                before.verdict() != after->verdict();
    causes_.push_back({job_id, "rolling-update", "",
                       health_changed && ShouldRun(*after) &&
                           current != nullptr && IsPaced(*current)});
  }

  void OnPlan(const jobs::Plan& plan) {
    if (plan.evaluation_id().empty())
      causes_.push_back({plan.job_id(), "sweep"});
    for (const jobs::Placement& placement : plan.placements()) {
      if (!WasPlaced(entry_, placement.id())) continue;
      for (const std::string& id :
           entry_.after.FindAllocation(placement.id())->victims())
        causes_.push_back(
            {entry_.after.FindAllocation(id)->job_id(), "preemption"});
    }
  }

  void AddJobsOn(const std::string& host_id, absl::string_view trigger) {
    for (const auto& [id, one] : entry_.before.allocations()) {
      if (ShouldRun(one) && one.host_id() == host_id)
        causes_.push_back({one.job_id(), trigger, host_id});
    }
  }

  void AddSystemJobs(const std::string& host_id) {
    for (const auto& [id, job] : entry_.before.jobs()) {
      if (job.on_every_host() &&
          PredictJobStatus(entry_.before, id) != jobs::JobStatus::kDead)
        causes_.push_back({id, "node-update", host_id});
    }
  }

  void OnNode(const jobs::Host& host) {
    const jobs::Command& command = entry_.command;
    const std::string& id = host.id();
    const bool evaluated = command.host_evaluate().host_id() == id;
    const bool drains = command.host_drain().host_id() == id;
    if (evaluated || command.host_purge().host_id() == id ||
        absl::c_linear_search(command.expiries().silent_hosts(), id))
      AddJobsOn(id, "node-update");
    if ((drains && (command.host_drain().enable() || host.has_drain())) ||
        absl::c_linear_search(command.expiries().drains(),
                              host.drain().index()))
      AddJobsOn(id, "node-drain");
    if (evaluated || command.host_meta().host_id() == id ||
        (drains && !command.host_drain().enable()) ||
        (command.host_eligibility().host_id() == id &&
         command.host_eligibility().eligible() && host.ineligible()))
      AddSystemJobs(id);
    // System jobs leave when all others have left.
    if (host.has_drain() && !host.drain().ignore_system_jobs() &&
        FinishedAnyOn(entry_, id) &&
        !HasUnfinishedAllocations(entry_.after, host,
                                  /*ignore_system_jobs=*/true))
      AddSystemJobsLeaving(id);
  }

  void AddSystemJobsLeaving(const std::string& host_id) {
    for (const auto& [id, one] : entry_.before.allocations()) {
      if (ShouldRun(one) && one.host_id() == host_id)
        causes_.push_back({one.job_id(), "node-drain", host_id,
                           ShouldRun(*entry_.after.FindAllocation(id))});
    }
  }

  void OnDeployment(const jobs::Deployment& before,
                    const jobs::Deployment& after) {
    const bool promoted =
        absl::c_any_of(before.groups(), HasUnpromotedCanaries) &&
        absl::c_none_of(after.groups(), HasUnpromotedCanaries);
    const bool may_rebalance =
        after.status() == jobs::DEPLOYMENT_STATUS_SUCCESSFUL &&
        entry_.after.FindJob(after.job_id())->rebalances();
    if (promoted || may_rebalance ||
        after.status() == jobs::DEPLOYMENT_STATUS_FAILED)
      causes_.push_back({after.job_id(), "deployment-watcher", "",
                         !entry_.command.has_deployment_change()});
  }

  const JobEntry& entry_;
  std::vector<EvaluationCause> causes_;
};

// Returns true if later causes are merged into the evaluation.
bool AbsorbsCauses(const jobs::Evaluation& one) {
  return one.status() == jobs::EVALUATION_STATUS_PENDING && !one.asked() &&
         one.wait_until_unix_ms() == 0;
}

// Returns the trigger of the evaluation that the client waits for, or an empty
// string if the command has none.
absl::string_view TriggerOfRequest(const jobs::Command& command) {
  if (command.has_job_register() || command.has_job_revert() ||
      command.has_job_evaluate() || command.has_job_dispatch())
    return "job-register";
  if (command.has_job_force() || command.has_launch()) return "periodic-job";
  if (command.has_job_stop()) return "job-deregister";
  if (command.has_job_scale()) return "job-scaling";
  if (command.has_allocation_stop()) return "alloc-stop";
  return command.has_deployment_change() ? "deployment-watcher" : "";
}

class EvaluationChecker {
 public:
  explicit EvaluationChecker(const JobEntry& entry)
      : entry_(entry), causes_(EvaluationCauseFinder(entry).Find()) {
    for (const auto& [id, one] : entry.after.evaluations()) {
      if (one.modify_index() == entry.index) changed_.push_back(&one);
    }
  }

  std::string Check() {
    const absl::string_view trigger = TriggerOfRequest(entry_.command);
    // CheckCommand has checked that there is one, for the right job.
    if (!trigger.empty() && !entry_.outcome.evaluation_ids().empty()) {
      jobs::Evaluation& asked = ExpectNew(
          *entry_.after.FindEvaluation(entry_.outcome.evaluation_ids(0)),
          trigger);
      asked.set_asked(true);
      asked.set_no_shutdown_delay(
          entry_.command.job_stop().no_shutdown_delay());
      asked.set_force_reschedule(
          entry_.command.job_evaluate().force_reschedule());
    }
    for (const jobs::Plan& plan : entry_.command.plans().plans()) {
      if (Completes(plan)) ExpectCompletion(plan);
    }
    for (const EvaluationCause& cause : causes_) {
      if (!ExpectWakeUp(cause) && cause.required &&
          entry_.after.FindJob(cause.job_id) != nullptr)
        return absl::StrCat(cause.job_id, " has no evaluation for ",
                            cause.trigger, " ", cause.host_id);
    }
    for (const auto& [id, expected] : expected_) {
      const jobs::Evaluation* actual = entry_.after.FindEvaluation(id);
      const std::string error = actual == nullptr
                                    ? "it is missing"
                                    : FieldDifferences(expected, *actual);
      if (!error.empty()) return Label(expected) + error;
    }
    for (const jobs::Evaluation* one : changed_) {
      if (!expected_.contains(one->id()))
        return Label(*one) + "it has no reason to appear or change";
    }
    return "";
  }

 private:
  static std::string Label(const jobs::Evaluation& one) {
    return absl::StrCat("the ", one.trigger(), " evaluation of ", one.job_id(),
                        " (", one.id(), "): ");
  }

  jobs::Evaluation& ExpectChange(const jobs::Evaluation& before) {
    jobs::Evaluation& one =
        expected_.try_emplace(before.id(), before).first->second;
    MarkModified(entry_, one);
    return one;
  }

  // Takes only the IDs of the evaluation and its job from `actual`.
  jobs::Evaluation& ExpectNew(const jobs::Evaluation& actual,
                              absl::string_view trigger) {
    jobs::Evaluation& one = expected_[actual.id()];
    MarkCreated(entry_, one);
    one.set_id(actual.id());
    one.set_job_id(actual.job_id());
    one.set_trigger(std::string(trigger));
    // The timers of nodes expire before those of deployments.
    const bool early =
        entry_.command.has_expiries() && trigger != "deployment-watcher";
    const bool purges = entry_.command.job_stop().purge();
    const jobs::JobTables& tables =
        early || purges ? entry_.before : entry_.after;
    const jobs::JobVersion* version = tables.FindCurrent(one.job_id());
    one.set_priority(version == nullptr ? 50 : version->job().priority());
    if (version == nullptr) return one;
    one.set_job_type(version->job().type());
    one.set_version_index(version->index());
    const jobs::Deployment* deployment = tables.FindDeployment(*version);
    if (deployment != nullptr && !purges &&
        (IsInProgress(deployment) ||
         (deployment->status() == jobs::DEPLOYMENT_STATUS_SUCCESSFUL &&
          deployment->modify_index() == entry_.index)))
      one.set_deployment_id(deployment->id());
    return one;
  }

  // Returns false if no evaluation covers the cause, or if the response to a
  // request about a node omits it.
  bool ExpectWakeUp(const EvaluationCause& cause) {
    const auto found =
        absl::c_find_if(changed_, [&](const jobs::Evaluation* one) {
          return one->job_id() == cause.job_id && AbsorbsCauses(*one);
        });
    if (found == changed_.end()) return false;
    const jobs::Evaluation& one = **found;
    if (const jobs::Evaluation* before =
            entry_.before.FindEvaluation(one.id())) {
      ExpectChange(*before);
    } else if (one.trigger() == cause.trigger &&
               one.host_id() == cause.host_id) {
      ExpectNew(one, cause.trigger).set_host_id(cause.host_id);
    }
    const auto kind = entry_.command.change_case();
    return kind < jobs::Command::kHostDrain ||
           kind > jobs::Command::kHostPurge ||
           absl::c_linear_search(entry_.outcome.evaluation_ids(), one.id());
  }

  // Returns true if all of the plan was applied, and nothing new has happened
  // to its job.
  bool Completes(const jobs::Plan& plan) const {
    if (!PlanApplies(entry_, plan) || plan.more()) return false;
    const jobs::Evaluation& before =
        *entry_.before.FindEvaluation(plan.evaluation_id());
    if (before.modify_index() != plan.evaluation_modify_index()) return false;
    const jobs::Evaluation* after = entry_.after.FindEvaluation(before.id());
    if (after != nullptr && AbsorbsCauses(*after) &&
        after->modify_index() == entry_.index)
      return false;
    for (const std::string& id : plan.updates()) {
      const jobs::Allocation* one = entry_.after.FindAllocation(id);
      if (one == nullptr || one->version_index() != plan.version_index())
        return false;
    }
    return absl::c_all_of(plan.placements(),
                          [this](const jobs::Placement& one) {
                            return WasPlaced(entry_, one.id());
                          });
  }

  jobs::Evaluation& ExpectFollowUp(const jobs::Plan& plan,
                                   absl::string_view trigger,
                                   const char* description) {
    jobs::Evaluation ids;
    ids.set_job_id(plan.job_id());
    for (const jobs::Evaluation* one : changed_) {
      if (one->create_index() == entry_.index &&
          one->job_id() == plan.job_id() && one->trigger() == trigger)
        ids.set_id(one->id());
    }
    jobs::Evaluation& one = ExpectNew(ids, trigger);
    one.set_previous_id(plan.evaluation_id());
    one.set_description(description);
    return one;
  }

  // Returns the ID of the evaluation that waits for capacity, if one is needed.
  std::string ExpectBlocked(const jobs::Plan& plan,
                            const jobs::Evaluation* blocked) {
    if (blocked == nullptr && plan.unplaced().empty()) return "";
    jobs::Evaluation& one =
        blocked != nullptr
            ? ExpectChange(*blocked)
            : ExpectFollowUp(plan, "queued-allocs",
                             "created to place remaining allocations");
    *one.mutable_unplaced() = plan.unplaced();
    if (!plan.unplaced().empty()) {
      one.set_status(jobs::EVALUATION_STATUS_BLOCKED);
      one.set_priority(
          entry_.after.FindCurrent(plan.job_id())->job().priority());
      return one.id();
    }
    const bool own = one.id() == plan.evaluation_id();
    one.set_status(own ? jobs::EVALUATION_STATUS_COMPLETE
                       : jobs::EVALUATION_STATUS_CANCELED);
    one.set_description(own ? ""
                            : absl::StrCat("evaluation \"",
                                           plan.evaluation_id(),
                                           "\" successful"));
    return "";
  }

  void ExpectCompletion(const jobs::Plan& plan) {
    const jobs::Evaluation& own =
        *entry_.before.FindEvaluation(plan.evaluation_id());
    const jobs::Evaluation* blocked = nullptr;
    const jobs::Evaluation* delayed = nullptr;
    for (const auto& [id, one] : entry_.before.evaluations()) {
      if (one.status() > jobs::EVALUATION_STATUS_BLOCKED ||
          one.job_id() != plan.job_id())
        continue;
      if (one.status() == jobs::EVALUATION_STATUS_BLOCKED) blocked = &one;
      if (one.wait_until_unix_ms() != 0 && &one != &own) delayed = &one;
    }
    const std::string blocked_id = ExpectBlocked(plan, blocked);
    if (&own != blocked) {
      jobs::Evaluation& done = ExpectChange(own);
      done.set_status(jobs::EVALUATION_STATUS_COMPLETE);
      done.set_blocked_id(blocked_id);
      *done.mutable_unplaced() = plan.unplaced();
    }
    const int64_t until_ms = plan.wait_until_unix_ms();
    if (delayed != nullptr) {
      if (delayed->wait_until_unix_ms() == until_ms) return;
      jobs::Evaluation& obsolete = ExpectChange(*delayed);
      obsolete.set_status(jobs::EVALUATION_STATUS_CANCELED);
      obsolete.set_description("canceled after more recent eval was processed");
    }
    if (until_ms != 0)
      ExpectFollowUp(plan, "alloc-reschedule",
                     "created for delayed rescheduling")
          .set_wait_until_unix_ms(until_ms);
  }

  const JobEntry& entry_;
  const std::vector<EvaluationCause> causes_;
  std::vector<const jobs::Evaluation*> changed_;
  std::map<std::string, jobs::Evaluation> expected_;
};

}  // namespace

std::string CheckEvaluationChanges(const JobEntry& entry) {
  return EvaluationChecker(entry).Check();
}

}  // namespace jaco::sim
