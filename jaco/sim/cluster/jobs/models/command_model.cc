#include "jaco/sim/cluster/jobs/models/command_model.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

using JobRefusal = std::optional<ErrorCode>;

JobRefusal RefusedIf(bool refused,
                     ErrorCode code = ErrorCode::kValidationFailed) {
  return refused ? JobRefusal(code) : std::nullopt;
}

const jobs::JobVersion* VersionNumbered(const jobs::JobTables& tables,
                                        const std::string& id,
                                        uint64_t number) {
  const jobs::JobRecord* job = tables.FindJob(id);
  if (job == nullptr) return nullptr;
  for (const uint64_t index : job->versions()) {
    if (tables.FindVersion(index)->number() == number)
      return tables.FindVersion(index);
  }
  return nullptr;
}

// Returns the ID of the job that the command names, or an empty string.
std::string JobNamedBy(const jobs::Command& command) {
  return absl::StrCat(
      command.job_register().job().id(), command.job_stop().job_id(),
      command.job_evaluate().job_id(), command.job_revert().job_id(),
      command.job_stable().job_id(), command.job_scale().job_id(),
      command.job_dispatch().job_id(), command.job_force().job_id(),
      command.launch().job_id(), command.job_tag().job_id());
}

JobRefusal RefusalOfDispatch(const jobs::JobVersion& parent,
                             const jobs::JobDispatch& request) {
  const jobs::Parameterized& rules = parent.job().parameterized();
  int required = 0;
  int optional = 0;
  for (const jobs::Pair& pair : request.meta()) {
    if (absl::c_linear_search(rules.meta_required(), pair.key())) ++required;
    if (absl::c_linear_search(rules.meta_optional(), pair.key())) ++optional;
  }
  return RefusedIf(parent.stop() || !parent.job().has_parameterized() ||
                   required < rules.meta_required_size() ||
                   required + optional < request.meta_size() ||
                   request.payload().size() > 16'384 ||
                   rules.payload() == (request.payload().empty()
                                           ? jobs::PAYLOAD_RULE_REQUIRED
                                           : jobs::PAYLOAD_RULE_FORBIDDEN));
}

JobRefusal RefusalOfTag(const jobs::JobTables& tables,
                        const jobs::JobVersion& current,
                        const jobs::JobTag& request) {
  uint64_t tagged = 0;
  for (const jobs::VersionTag& tag : tables.FindJob(request.job_id())->tags()) {
    if (tag.name() == request.name()) tagged = tag.version_index();
  }
  if (request.remove()) return RefusedIf(tagged == 0, ErrorCode::kNotFound);
  const jobs::JobVersion* version =
      request.has_number()
          ? VersionNumbered(tables, request.job_id(), request.number())
          : &current;
  if (version == nullptr) return ErrorCode::kNotFound;
  return RefusedIf(tagged != 0 && tagged != version->index());
}

JobRefusal RefusalOfJobChange(const jobs::JobTables& tables,
                              const jobs::JobVersion& current,
                              const jobs::Command& command) {
  const jobs::Job& job = current.job();
  if (command.has_job_evaluate())
    return RefusedIf(job.has_periodic() || job.has_parameterized());
  if (command.has_job_dispatch())
    return RefusalOfDispatch(current, command.job_dispatch());
  if (command.has_job_force())
    return RefusedIf(current.stop() || !job.has_periodic() ||
                     job.has_parameterized() || job.periodic().disabled());
  if (command.has_job_tag())
    return RefusalOfTag(tables, current, command.job_tag());
  if (command.has_job_stable())
    return RefusedIf(VersionNumbered(tables, job.id(),
                                     command.job_stable().number()) == nullptr,
                     ErrorCode::kNotFound);
  if (command.has_job_revert()) {
    const jobs::JobRevert& revert = command.job_revert();
    if (revert.number() == current.number())
      return ErrorCode::kValidationFailed;
    if (VersionNumbered(tables, job.id(), revert.number()) == nullptr)
      return ErrorCode::kNotFound;
    return RefusedIf(
        revert.has_prior_number() && revert.prior_number() != current.number(),
        ErrorCode::kConflict);
  }
  const jobs::JobScale& scale = command.job_scale();
  if (jobs::FindGroup(job, scale.group()) == nullptr || current.stop() ||
      IsInProgress(tables.FindDeployment(current)) ||
      (job.type() == jobs::JOB_TYPE_SYSTEM && scale.count() > 1)) {
    return ErrorCode::kValidationFailed;
  }
  return RefusedIf(
      scale.has_version_index() && scale.version_index() != current.index(),
      ErrorCode::kConflict);
}

bool MayPromoteGroups(const jobs::Deployment& deployment,
                      const jobs::DeploymentChange::Promotion& request) {
  for (const std::string& name : request.groups()) {
    if (jobs::FindGroup(deployment, name) == nullptr) return false;
  }
  bool any = false;
  for (const jobs::GroupDeployment& group : deployment.groups()) {
    if (!request.groups().empty() &&
        !absl::c_linear_search(request.groups(), group.name()))
      continue;

    if (!HasUnpromotedCanaries(group)) continue;
    if (LacksHealthyAllocations(group)) return false;
    any = true;
  }
  return any;
}

JobRefusal RefusalOfDeploymentChange(const jobs::JobTables& tables,
                                     const jobs::DeploymentChange& change) {
  const jobs::Deployment* deployment = tables.FindDeployment(change.id());
  if (deployment == nullptr) return ErrorCode::kNotFound;
  if (!IsInProgress(deployment)) return ErrorCode::kValidationFailed;
  if (change.has_promote())
    return RefusedIf(!MayPromoteGroups(*deployment, change.promote()));
  const auto is_undecided = [&](const std::string& id) {
    const jobs::Allocation* one = tables.FindAllocation(id);
    return one != nullptr && ShouldRun(*one) &&
           one->deployment_id() == change.id() &&
           one->verdict() == jobs::VERDICT_NONE;
  };
  return RefusedIf(
      !absl::c_all_of(change.verdicts().healthy(), is_undecided) ||
      !absl::c_all_of(change.verdicts().unhealthy(), is_undecided));
}

// Returns the job and source that a register, revert, scale or stop command
// asks for.
jobs::JobVersion RequestedVersion(const JobEntry& entry,
                                  const jobs::JobVersion* current) {
  const jobs::Command& command = entry.command;
  jobs::JobVersion version;
  if (command.has_job_register()) {
    *version.mutable_job() = command.job_register().job();
    if (command.job_register().has_submission())
      *version.mutable_submission() = command.job_register().submission();
  } else if (command.has_job_revert()) {
    version = *VersionNumbered(entry.before, command.job_revert().job_id(),
                               command.job_revert().number());
  } else if (current != nullptr) {
    version = *current;
  }
  if (command.has_job_scale()) version.clear_submission();
  for (jobs::Group& group : *version.mutable_job()->mutable_groups()) {
    if (group.name() == command.job_scale().group())
      group.set_count(command.job_scale().count());
    if (current == nullptr || !command.job_register().preserve_counts())
      continue;
    if (const jobs::Group* old = jobs::FindGroup(current->job(), group.name()))
      group.set_count(old->count());
  }
  version.set_stop(command.has_job_stop() || command.job_register().stop());
  version.set_stable(false);
  version.set_index(entry.index);
  version.set_submit_unix_ms(entry.unix_ms);
  version.set_number(current == nullptr ? 0 : current->number() + 1);
  version.set_job_create_index(
      current == nullptr ? entry.index : current->job_create_index());
  PredictUnchangedSince(current, version);
  return version;
}

std::string CheckEvaluated(const JobEntry& entry, const std::string& id,
                           bool expected) {
  if (entry.outcome.evaluation_ids_size() != (expected ? 1 : 0))
    return "the number of evaluations is wrong";
  if (!expected) return "";
  const jobs::Evaluation* evaluation =
      entry.after.FindEvaluation(entry.outcome.evaluation_ids(0));
  const jobs::JobVersion* current = entry.after.FindCurrent(id);
  const bool right = evaluation != nullptr && evaluation->job_id() == id &&
                     evaluation->status() == jobs::EVALUATION_STATUS_PENDING &&
                     evaluation->force_reschedule() ==
                         entry.command.job_evaluate().force_reschedule() &&
                     (current == nullptr ||
                      (evaluation->priority() == current->job().priority() &&
                       entry.outcome.version_index() == current->index()));
  return right ? "" : "the evaluation does not match the job";
}

std::string CheckNewVersion(const JobEntry& entry, const std::string& id) {
  const jobs::JobVersion* before = entry.before.FindCurrent(id);
  const jobs::JobVersion* after = entry.after.FindCurrent(id);
  if (entry.command.has_job_stop() &&
      (before == nullptr || entry.command.job_stop().purge())) {
    return after != nullptr
               ? "the job still exists"
               : CheckEvaluated(
                     entry, id,
                     before != nullptr && !jobs::IsParent(before->job()));
  }
  if (after == nullptr) return "the job does not exist";
  const jobs::JobVersion requested = RequestedVersion(entry, before);
  const bool unchanged =
      before != nullptr && before->stop() == requested.stop() &&
      before->job().SerializeAsString() == requested.job().SerializeAsString();
  if (std::string error =
          FieldDifferences(unchanged ? *before : requested, *after);
      !error.empty())
    return error;
  if (!entry.command.has_job_stop() && entry.outcome.unchanged() != unchanged)
    return "the outcome is wrong about whether the job changed";
  return CheckEvaluated(entry, id, !jobs::IsParent(after->job()));
}

std::string CheckChildJob(const JobEntry& entry, const std::string& parent) {
  const jobs::JobDispatch& request = entry.command.job_dispatch();
  const std::string& id = entry.outcome.child_id();
  for (const auto& [other, record] : entry.before.jobs()) {
    if (request.idempotency_token().empty() || record.parent_id() != parent ||
        record.idempotency_token() != request.idempotency_token())
      continue;
    return id == other && entry.outcome.unchanged() &&
                   entry.outcome.version_index() == record.create_index() &&
                   !entry.changed_rows
               ? ""
               : "it should only return " + other;
  }
  const jobs::JobVersion* child = entry.after.FindCurrent(id);
  const jobs::JobVersion* current = entry.before.FindCurrent(parent);
  if (child == nullptr || entry.before.FindJob(id) != nullptr)
    return "there is no new child";
  if (current == nullptr || current->stop() ||
      (current->job().periodic().disabled() &&
       !entry.command.has_job_dispatch()))
    return "the parent must not launch a child";
  std::string prefix =
      parent + (entry.command.has_job_dispatch() ? "/dispatch-" : "/periodic-");
  if (!request.id_prefix().empty())
    absl::StrAppend(&prefix, request.id_prefix(), "-");
  if (!entry.command.has_launch())
    absl::StrAppend(&prefix, entry.unix_ms / 1000, "-");
  if (!absl::StartsWith(id, prefix)) return "the child is named " + id;
  jobs::JobVersion version;
  version.set_index(entry.index);
  version.set_job_create_index(entry.index);
  version.set_submit_unix_ms(entry.unix_ms);
  jobs::Job& job = *version.mutable_job() = current->job();
  job.clear_parameterized();
  job.set_id(id);
  job.set_name(id);
  job.set_parent_id(parent);
  if (entry.command.has_job_dispatch()) {
    job.set_dispatched(true);
    job.set_payload(request.payload());
  } else {
    job.clear_periodic();
  }
  job.set_idempotency_token(request.idempotency_token());
  for (const jobs::Pair& pair : request.meta())
    jobs::SetValue(pair.key(), pair.value(), job.mutable_meta());
  return FieldDifferences(version, *child) +
         CheckEvaluated(entry, id, !job.has_periodic());
}

std::string CheckSchedulerChange(const JobEntry& entry) {
  const jobs::SchedulerChange& change = entry.command.scheduler_change();
  const bool stale =
      change.has_check_index() &&
      change.check_index() != entry.before.config().modify_index();
  if (stale != entry.outcome.unchanged())
    return "the index is compared wrongly";
  jobs::SchedulerConfig config = change.config();
  config.set_modify_index(entry.index);
  for (const jobs::ClusterSwitch& one : jobs::kClusterSwitches) {
    if ((config.*one.get)() == jobs::kSwitchUnset)
      (config.*one.set)((entry.before.config().*one.get)());
  }
  return FieldDifferences(stale ? entry.before.config() : config,
                          entry.after.config());
}

std::string CheckCommandEffect(const JobEntry& entry) {
  const jobs::Command& command = entry.command;
  const JobRefusal refusal = PredictRefusal(entry.before, command);
  if (refusal != (entry.status.ok() ? JobRefusal() : CodeOf(entry.status))) {
    return absl::StrCat(
        "expected ", refusal.has_value() ? ErrorCodeName(*refusal) : "success",
        ", got ", entry.status.ok() ? "success" : entry.status.message());
  }
  if (refusal.has_value())
    return entry.changed_rows ? "it was refused but changed rows" : "";
  const std::string id = JobNamedBy(command);
  if (command.has_job_register() || command.has_job_stop() ||
      command.has_job_revert() || command.has_job_scale())
    return CheckNewVersion(entry, id);
  if (command.has_job_dispatch() || command.has_job_force() ||
      !entry.outcome.child_id().empty())
    return CheckChildJob(entry, id);
  if (command.has_job_evaluate()) return CheckEvaluated(entry, id, true);
  if (command.has_allocation_stop())
    return CheckEvaluated(
        entry,
        entry.before.FindAllocation(command.allocation_stop().id())->job_id(),
        true);
  if (command.has_deployment_change())
    return CheckEvaluated(
        entry,
        entry.before.FindDeployment(command.deployment_change().id())->job_id(),
        true);
  return command.has_scheduler_change() ? CheckSchedulerChange(entry) : "";
}

// Checks which versions of a job are kept, and which of them are stable.
std::string CheckVersionHistory(const JobEntry& entry,
                                const jobs::JobRecord& before,
                                const jobs::JobRecord& after) {
  constexpr size_t kVersions = 6;
  std::vector<std::pair<uint64_t, bool>> expected;
  uint64_t latest_stable = 0;
  for (const uint64_t index : before.versions()) {
    const jobs::JobVersion& version = *entry.before.FindVersion(index);
    const jobs::Deployment* deployment = entry.after.FindDeployment(version);
    const jobs::JobStable& mark = entry.command.job_stable();
    bool stable =
        version.stable() ||
        (deployment != nullptr && deployment->modify_index() == entry.index &&
         deployment->status() == jobs::DEPLOYMENT_STATUS_SUCCESSFUL);
    if (mark.job_id() == before.id() && mark.number() == version.number())
      stable = mark.stable();
    if (stable) latest_stable = version.number();
    expected.emplace_back(version.number(), stable);
  }
  if (*after.versions().rbegin() == entry.index) {
    expected.emplace_back(expected.back().first + 1, false);
    std::set<uint64_t> tagged;
    for (const jobs::VersionTag& tag : before.tags())
      tagged.insert(entry.before.FindVersion(tag.version_index())->number());
    for (auto it = expected.begin();
         expected.size() > kVersions + tagged.size();) {
      const bool kept =
          tagged.contains(it->first) || *it == std::pair(latest_stable, true);
      it = kept ? it + 1 : expected.erase(it);
    }
  }
  std::vector<std::pair<uint64_t, bool>> actual;
  for (const uint64_t index : after.versions()) {
    const jobs::JobVersion* version = entry.after.FindVersion(index);
    if (version != nullptr)
      actual.emplace_back(version->number(), version->stable());
  }
  if (actual == expected) return "";
  return absl::StrCat(after.id(), " should have the versions (number=stable) ",
                      absl::StrJoin(expected, " ", absl::PairFormatter("=")),
                      " but has ",
                      absl::StrJoin(actual, " ", absl::PairFormatter("=")));
}

}  // namespace

std::optional<ErrorCode> PredictRefusal(const jobs::JobTables& tables,
                                        const jobs::Command& command) {
  if (IsLeaderCommand(command) || command.has_job_stop()) return std::nullopt;
  const std::string id = JobNamedBy(command);
  const jobs::JobVersion* current = tables.FindCurrent(id);
  if (command.has_job_register()) {
    const jobs::JobRegister& request = command.job_register();
    if (current != nullptr &&
        (current->job().type() != request.job().type() ||
         current->job().has_periodic() != request.job().has_periodic() ||
         current->job().has_parameterized() !=
             request.job().has_parameterized() ||
         !current->job().parent_id().empty()))
      return ErrorCode::kValidationFailed;
    return RefusedIf(request.enforce_index() &&
                         request.version_index() !=
                             (current == nullptr ? 0 : current->index()),
                     ErrorCode::kConflict);
  }
  if (!id.empty())
    return current == nullptr ? ErrorCode::kNotFound
                              : RefusalOfJobChange(tables, *current, command);
  if (command.has_deployment_change())
    return RefusalOfDeploymentChange(tables, command.deployment_change());
  if (command.has_allocation_stop())
    return RefusedIf(
        tables.FindAllocation(command.allocation_stop().id()) == nullptr,
        ErrorCode::kNotFound);
  if (command.has_host_register()) {
    const jobs::Host* host = tables.FindHost(command.host_register().host_id());
    return RefusedIf(host != nullptr && command.host_register().start_count() <
                                            host->start_count(),
                     ErrorCode::kConflict);
  }
  const std::string host_id = absl::StrCat(
      command.host_drain().host_id(), command.host_eligibility().host_id(),
      command.host_evaluate().host_id(), command.host_purge().host_id(),
      command.host_meta().host_id());
  if (host_id.empty()) return std::nullopt;
  const jobs::Host* host = tables.FindHost(host_id);
  if (host == nullptr) return ErrorCode::kNotFound;
  return RefusedIf(command.host_eligibility().eligible() && host->has_drain(),
                   ErrorCode::kConflict);
}

std::string CheckCommand(const JobEntry& entry) {
  std::string error = CheckCommandEffect(entry);
  for (const auto& [id, after] : entry.after.jobs()) {
    if (!error.empty()) break;
    const auto& deployments = entry.after.IndexOfJob(id).deployments;
    if (after.modify_index() != entry.index &&
        !entry.command.has_job_stable() &&
        (deployments.empty() ||
         deployments.rbegin()->second->modify_index() != entry.index)) {
      continue;
    }
    if (const jobs::JobRecord* before = entry.before.FindJob(id))
      error = CheckVersionHistory(entry, *before, after);
  }
  return error;
}

}  // namespace jaco::sim
