#include "jaco/sim/cluster/jobs/http/job_requests.h"

#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {
namespace {

boost::json::object JsonOfPairs(const jobs::Pairs& pairs) {
  boost::json::object object;
  for (const jobs::Pair& pair : pairs) object[pair.key()] = pair.value();
  return object;
}

boost::json::array JsonOfStrings(
    const google::protobuf::RepeatedPtrField<std::string>& strings) {
  boost::json::array array;
  for (const std::string& one : strings) array.emplace_back(one);
  return array;
}

ApiRequest RegisterRequest(const jobs::JobRegister& request,
                           const boost::json::value& job, Prng& prng) {
  boost::json::object body{{"Job", job},
                           {"EnforceIndex", request.enforce_index()},
                           {"JobModifyIndex", request.version_index()},
                           {"PreserveCounts", request.preserve_counts()}};
  if (request.stop()) body["Job"].as_object()["Stop"] = true;
  if (request.has_submission()) {
    body["Submission"] = {
        {"Source", request.submission().source()},
        {"Format", request.submission().format()},
        {"Variables", request.submission().variables()},
        {"VariableFlags", JsonOfPairs(request.submission().variable_flags())}};
  }
  return JobPutRequest(
      prng.Chance(1, 2) ? "/v1/jobs" : "/v1/job/" + request.job().id(), body);
}

ApiRequest DeploymentRequest(const jobs::DeploymentChange& change) {
  boost::json::object body;
  body["DeploymentID"] = change.id();
  const char* verb = "fail";
  if (change.has_pause()) {
    verb = "pause";
    body["Pause"] = change.pause();
  } else if (change.has_promote()) {
    verb = "promote";
    body["All"] = change.promote().groups().empty();
    body["Groups"] = JsonOfStrings(change.promote().groups());
  } else if (change.has_verdicts()) {
    verb = "allocation-health";
    body["HealthyAllocationIDs"] = JsonOfStrings(change.verdicts().healthy());
    body["UnhealthyAllocationIDs"] =
        JsonOfStrings(change.verdicts().unhealthy());
  }
  return JobPutRequest(absl::StrCat("/v1/deployment/", verb, "/", change.id()),
                       body);
}

ApiRequest NodeDrainRequest(const jobs::HostDrain& drain, Prng& prng) {
  const std::string path = absl::StrCat("/v1/node/", drain.host_id(), "/drain");
  const bool has_legacy_form =
      drain.meta().empty() &&
      (drain.enable() ? drain.deadline_ns() == -1 && !drain.ignore_system_jobs()
                      : drain.mark_eligible());
  if (has_legacy_form && prng.Chance(1, 3))
    return JobPutRequest(
        absl::StrCat(path, "?enable=", drain.enable() ? "true" : "false"), {});
  boost::json::object body{{"DrainSpec", nullptr},
                           {"MarkEligible", drain.mark_eligible()},
                           {"Meta", JsonOfPairs(drain.meta())}};
  if (drain.enable())
    body["DrainSpec"] = {{"Deadline", drain.deadline_ns()},
                         {"IgnoreSystemJobs", drain.ignore_system_jobs()}};
  return JobPutRequest(path, body);
}

ApiRequest SchedulerRequest(const jobs::SchedulerChange& change) {
  const jobs::SchedulerConfig& config = change.config();
  const boost::json::object preemption{
      {"SystemSchedulerEnabled", !config.system_does_not_preempt()},
      {"SysBatchSchedulerEnabled", config.sysbatch_preempts()},
      {"BatchSchedulerEnabled", config.batch_preempts()},
      {"ServiceSchedulerEnabled", config.service_preempts()}};
  return JobPutRequest(
      "/v1/operator/scheduler/configuration" +
          (change.has_check_index()
               ? absl::StrCat("?cas=", change.check_index())
               : ""),
      {{"SchedulerAlgorithm", config.binpack() ? "binpack" : "spread"},
       {"PreemptionConfig", preemption}});
}

ApiRequest JobStopRequest(const jobs::JobStop& stop, Prng& prng) {
  std::string query =
      stop.purge() ? "?purge=true" : DrawWord({"", "?purge=false"}, prng);
  if (stop.no_shutdown_delay())
    absl::StrAppend(&query, query.empty() ? "?" : "&",
                    "no_shutdown_delay=true");
  return {.method = "DELETE",
          .target = absl::StrCat("/v1/job/", stop.job_id(), query)};
}

ApiRequest JobTagRequest(const jobs::JobTag& tag) {
  const std::string target =
      absl::StrCat("/v1/job/", tag.job_id(), "/versions/", tag.name(), "/tag");
  if (tag.remove()) return {.method = "DELETE", .target = target};
  return JobPutRequest(target, {{"Version", tag.number()},
                                {"Latest", !tag.has_number()},
                                {"Description", tag.description()}});
}

ApiRequest NodeMetaRequest(const jobs::HostMeta& request) {
  boost::json::object meta;
  for (const jobs::MetaOverride& one : request.overrides()) {
    meta[one.key()] = nullptr;
    if (one.has_value()) meta[one.key()] = one.value();
  }
  return JobPutRequest("/v1/client/metadata",
                       {{"NodeID", request.host_id()}, {"Meta", meta}});
}

ApiRequest JobChangeRequest(const jobs::Command& command) {
  boost::json::object body;
  const auto put = [&body](const std::string& id, absl::string_view verb) {
    body["JobID"] = id;
    return JobPutRequest(absl::StrCat("/v1/job/", id, "/", verb), body);
  };
  if (command.has_job_evaluate()) {
    body["EvalOptions"].emplace_object()["ForceReschedule"] =
        command.job_evaluate().force_reschedule();
    return put(command.job_evaluate().job_id(), "evaluate");
  }
  if (command.has_job_revert()) {
    body["JobVersion"] = command.job_revert().number();
    if (command.job_revert().has_prior_number())
      body["EnforcePriorVersion"] = command.job_revert().prior_number();
    return put(command.job_revert().job_id(), "revert");
  }
  if (command.has_job_stable()) {
    body = {{"JobVersion", command.job_stable().number()},
            {"Stable", command.job_stable().stable()}};
    return put(command.job_stable().job_id(), "stable");
  }
  if (command.has_job_scale()) {
    const jobs::JobScale& scale = command.job_scale();
    body = {{"Count", scale.count()},
            {"Message", scale.message()},
            {"JobModifyIndex", scale.version_index()}};
    body["Target"].emplace_object()["Group"] = scale.group();
    return put(scale.job_id(), "scale");
  }
  if (command.has_job_force())
    return put(command.job_force().job_id(), "periodic/force");
  JACO_CHECK(command.has_job_dispatch());
  const jobs::JobDispatch& dispatch = command.job_dispatch();
  body = {{"Payload", absl::Base64Escape(dispatch.payload())},
          {"Meta", JsonOfPairs(dispatch.meta())},
          {"IdPrefixTemplate", dispatch.id_prefix()}};
  return put(dispatch.job_id(),
             "dispatch?idempotency_token=" + dispatch.idempotency_token());
}

}  // namespace

ApiRequest JobPutRequest(std::string target, const boost::json::object& body) {
  return {.method = "PUT",
          .target = std::move(target),
          .body = boost::json::serialize(body)};
}

ApiRequest RequestForCommand(const jobs::Command& command,
                             const boost::json::value& job, Prng& prng) {
  switch (command.change_case()) {
    case jobs::Command::kJobRegister:
      return RegisterRequest(command.job_register(), job, prng);
    case jobs::Command::kJobStop:
      return JobStopRequest(command.job_stop(), prng);
    case jobs::Command::kJobTag:
      return JobTagRequest(command.job_tag());
    case jobs::Command::kHostMeta:
      return NodeMetaRequest(command.host_meta());
    case jobs::Command::kDeploymentChange:
      return DeploymentRequest(command.deployment_change());
    case jobs::Command::kSchedulerChange:
      return SchedulerRequest(command.scheduler_change());
    case jobs::Command::kAllocationStop:
      return JobPutRequest(
          absl::StrCat("/v1/allocation/", command.allocation_stop().id(),
                       "/stop",
                       command.allocation_stop().no_shutdown_delay()
                           ? "?no_shutdown_delay=true"
                           : ""),
          {});
    case jobs::Command::kHostDrain:
      return NodeDrainRequest(command.host_drain(), prng);
    case jobs::Command::kHostEligibility: {
      const jobs::HostEligibility& request = command.host_eligibility();
      return JobPutRequest(
          absl::StrCat("/v1/node/", request.host_id(), "/eligibility"),
          {{"NodeID", request.host_id()},
           {"Eligibility", request.eligible() ? "eligible" : "ineligible"}});
    }
    case jobs::Command::kHostEvaluate:
      return JobPutRequest(
          absl::StrCat("/v1/node/", command.host_evaluate().host_id(),
                       "/evaluate"),
          {});
    case jobs::Command::kHostPurge:
      return JobPutRequest(
          absl::StrCat("/v1/node/", command.host_purge().host_id(), "/purge"),
          {});
    default:
      return JobChangeRequest(command);
  }
}

boost::json::object PredictResponse(const jobs::Command& command,
                                    const jobs::Outcome& outcome,
                                    uint64_t index) {
  if (command.has_scheduler_change())
    return {{"Index", index}, {"Updated", !outcome.unchanged()}};
  if (command.has_job_tag() || command.has_host_meta())
    return boost::json::object({{"Index", index}}, /*min_capacity=*/1);
  const bool evaluated = !outcome.evaluation_ids().empty();
  boost::json::object body{{"Index", index},
                           {"EvalCreateIndex", evaluated ? index : 0}};
  if (command.change_case() >= jobs::Command::kHostDrain &&
      command.change_case() <= jobs::Command::kHostPurge) {
    body["NodeModifyIndex"] = index;
    body["EvalIDs"] = JsonOfStrings(outcome.evaluation_ids());
    return body;
  }
  body["EvalID"] = evaluated ? outcome.evaluation_ids(0) : "";
  if (command.has_deployment_change()) {
    body["DeploymentModifyIndex"] = index;
    body["RevertedJobVersion"] = nullptr;
    if (outcome.has_reverted_to())
      body["RevertedJobVersion"] = outcome.reverted_to();
    return body;
  }
  body["JobModifyIndex"] = outcome.version_index();
  body["Unchanged"] = outcome.unchanged();
  if (!outcome.child_id().empty()) body["DispatchedJobID"] = outcome.child_id();
  return body;
}

std::string MissingMember(const boost::json::value& expected,
                          const boost::json::value& actual) {
  if (!expected.is_object() || !actual.is_object()) {
    return expected == actual
               ? ""
               : absl::StrCat(" is ", boost::json::serialize(actual),
                              " instead of ", boost::json::serialize(expected));
  }
  for (const auto& member : expected.get_object()) {
    const boost::json::value* found =
        actual.get_object().if_contains(member.key());
    const std::string error = found == nullptr
                                  ? " is missing"
                                  : MissingMember(member.value(), *found);
    if (!error.empty()) return absl::StrCat(".", member.key_c_str(), error);
  }
  return "";
}

}  // namespace jaco::sim
