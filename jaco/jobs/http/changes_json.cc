#include "jaco/jobs/http/changes_json.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/net/api/nomad_calls.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;
using job_body::Decode;
using job_body::Invalid;
using job_body::Members;
using MaybeCommand = absl::StatusOr<Command>;

bool NamesAnother(const Members& members, absl::string_view name,
                  const std::string& id) {
  const std::string named = members.String(name);
  return !named.empty() && named != JobIdOf(id);
}

// Decodes a job command. `read` fills in the message that `field` selects, or
// returns an error.
template <typename Change, typename Read>
MaybeCommand DecodeOfJob(const std::string& id, absl::string_view body,
                         Change* (Command::*field)(), Read read) {
  return Decode<Command>(body, [&](const Members& members) -> MaybeCommand {
    if (NamesAnother(members, "JobID", id)) {
      return Invalid("Job ID does not match");
    }
    Command command;
    Change& change = *(command.*field)();
    change.set_job_id(id);
    if (absl::Status status = read(members, change); !status.ok())
      return status;
    return command;
  });
}

template <typename Read>
MaybeCommand DecodeOfDeployment(const std::string& id, absl::string_view body,
                                Read read) {
  return Decode<Command>(body, [&](const Members& members) -> MaybeCommand {
    if (NamesAnother(members, "DeploymentID", id)) {
      return Invalid("Deployment ID does not match");
    }
    Command command;
    DeploymentChange& change = *command.mutable_deployment_change();
    change.set_id(id);
    if (absl::Status status = read(members, change); !status.ok())
      return status;
    return command;
  });
}

template <typename Change>
absl::Status ReadVersion(const Members& members, Change& change) {
  const auto number = members.Number("JobVersion");
  if (!number) return Invalid("JobVersion must be specified");
  change.set_number(*number);
  return absl::OkStatus();
}

absl::Status ReadRevert(const Members& members, JobRevert& revert) {
  if (const auto prior = members.Number("EnforcePriorVersion")) {
    revert.set_prior_number(*prior);
  }
  return ReadVersion(members, revert);
}

absl::Status ReadStable(const Members& members, JobStable& stable) {
  stable.set_stable(members.Bool("Stable"));
  return ReadVersion(members, stable);
}

absl::Status ReadDispatch(const Members& members, JobDispatch& dispatch) {
  if (members.Integer("Priority") != 0) {
    return Invalid("a Priority other than the job's is not supported yet");
  }
  if (!absl::Base64Unescape(members.String("Payload"),
                            dispatch.mutable_payload())) {
    return Invalid("the Payload is not base64");
  }
  members.ReadPairs("Meta", dispatch.mutable_meta());
  dispatch.set_id_prefix(members.String("IdPrefixTemplate"));
  return absl::OkStatus();
}

absl::Status ReadPromote(const Members& members, DeploymentChange& change) {
  auto& groups = *change.mutable_promote()->mutable_groups();
  if (members.Bool("All")) return absl::OkStatus();
  members.ReadStrings("Groups", &groups);
  return groups.empty() ? Invalid("All or Groups must be specified")
                        : absl::OkStatus();
}

absl::Status ReadVerdicts(const Members& members, DeploymentChange& change) {
  auto& verdicts = *change.mutable_verdicts();
  members.ReadStrings("HealthyAllocationIDs", verdicts.mutable_healthy());
  members.ReadStrings("UnhealthyAllocationIDs", verdicts.mutable_unhealthy());
  if (verdicts.healthy().empty() && verdicts.unhealthy().empty()) {
    return Invalid("must specify at least one healthy/unhealthy allocation ID");
  }
  return absl::OkStatus();
}

absl::Status CheckCount(const Members& members) {
  if (members.Find("Count") == nullptr) return absl::OkStatus();
  const int64_t count = members.Integer("Count");
  if (members.Bool("Error")) {
    return Invalid("scaling action should not contain count if error is true");
  }
  if (count < 0) return Invalid("scaling action count can't be negative");
  if (count <= kCountMax) return absl::OkStatus();
  return Invalid(absl::StrCat("the Count is ", count,
                              ", but a job can have at most ", kCountMax,
                              " allocations"));
}

absl::StatusOr<ScaleRequest> ReadScale(const std::string& id,
                                       const Members& members) {
  const Members target = members.Object("Target");
  if (NamesAnother(target, "Job", id)) return Invalid("Job ID does not match");
  if (absl::Status status = CheckCount(members); !status.ok()) return status;
  ScaleRequest request;
  JobScale& scale = request.scale;
  scale.set_job_id(id);
  scale.set_group(target.String("Group"));
  if (scale.group().empty()) {
    return Invalid("missing task group name for scaling action");
  }
  request.has_count = members.Find("Count") != nullptr;
  scale.set_count(static_cast<uint32_t>(members.Integer("Count")));
  scale.set_message(members.String("Message"));
  if (const uint64_t index = members.Number("JobModifyIndex").value_or(0)) {
    scale.set_version_index(index);
  }
  if (!request.has_count) {
    request.warnings.emplace_back(
        "a scaling event without a Count is not kept");
  } else if (!members.Object("Meta").empty()) {
    request.warnings.emplace_back("the Meta of a scaling event is not kept");
  }
  return request;
}

// Nomad settings that are always false in jaco.
constexpr const char* kSwitchesOff[] = {"RejectJobRegistration",
                                        "PauseEvalBroker"};

absl::StatusOr<SchedulerConfig> ReadConfig(const Members& members) {
  if (!members.exists()) return Invalid("Request body is empty");
  for (const char* name : kSwitchesOff) {
    if (members.Bool(name)) {
      return Invalid(absl::StrCat(name, " is not supported yet"));
    }
  }
  const std::string algorithm = members.String("SchedulerAlgorithm");
  if (!algorithm.empty() && algorithm != "binpack" && algorithm != "spread") {
    return Invalid(absl::StrCat(
        "invalid scheduler algorithm: ", net::QuotedForMessage(algorithm),
        " is neither binpack nor spread"));
  }
  const Members preemption = members.Object("PreemptionConfig");
  SchedulerConfig config;
  config.set_binpack(algorithm == "binpack");
  config.set_system_does_not_preempt(
      !preemption.Bool("SystemSchedulerEnabled"));
  config.set_sysbatch_preempts(preemption.Bool("SysBatchSchedulerEnabled"));
  config.set_batch_preempts(preemption.Bool("BatchSchedulerEnabled"));
  config.set_service_preempts(preemption.Bool("ServiceSchedulerEnabled"));
  config.set_mesh_pool(members.String("MeshPool"));
  FillUnsetSwitches(config, [&](const ClusterSwitch& one) {
    if (members.Find(one.member) == nullptr) return kSwitchUnset;
    return members.Bool(one.member) ? kSwitchOn : kSwitchOff;
  });
  return config;
}

}  // namespace

MaybeCommand DecodeRevert(const std::string& id, absl::string_view body) {
  return DecodeOfJob(id, body, &Command::mutable_job_revert, ReadRevert);
}

MaybeCommand DecodeStable(const std::string& id, absl::string_view body) {
  return DecodeOfJob(id, body, &Command::mutable_job_stable, ReadStable);
}

MaybeCommand DecodeDispatch(const std::string& id, absl::string_view body) {
  return DecodeOfJob(id, body, &Command::mutable_job_dispatch, ReadDispatch);
}

MaybeCommand DecodeForce(const std::string& id, absl::string_view body) {
  return DecodeOfJob(
      id, body, &Command::mutable_job_force,
      [](const Members&, JobForce&) { return absl::OkStatus(); });
}

MaybeCommand DecodeFail(const std::string& id, absl::string_view body) {
  return DecodeOfDeployment(id, body, [](const Members&, auto& change) {
    change.set_fail(true);
    return absl::OkStatus();
  });
}

MaybeCommand DecodeUnblock(const std::string& id, absl::string_view body) {
  return DecodeOfDeployment(id, body, [](const Members&, auto& change) {
    change.set_unblock(true);
    return absl::OkStatus();
  });
}

MaybeCommand DecodePause(const std::string& id, absl::string_view body) {
  return DecodeOfDeployment(id, body, [](const Members& members, auto& change) {
    change.set_pause(members.Bool("Pause"));
    return absl::OkStatus();
  });
}

MaybeCommand DecodePromote(const std::string& id, absl::string_view body) {
  return DecodeOfDeployment(id, body, ReadPromote);
}

MaybeCommand DecodeVerdicts(const std::string& id, absl::string_view body) {
  return DecodeOfDeployment(id, body, ReadVerdicts);
}

absl::StatusOr<ScaleRequest> DecodeScale(const std::string& id,
                                         absl::string_view body) {
  return Decode<ScaleRequest>(
      body, [&id](const Members& members) { return ReadScale(id, members); });
}

absl::StatusOr<SchedulerConfig> DecodeSchedulerConfig(absl::string_view body) {
  return Decode<SchedulerConfig>(body, ReadConfig);
}

std::string EncodeSchedulerConfig(const SchedulerConfig& config) {
  json::object shown{
      {"SchedulerAlgorithm", config.binpack() ? "binpack" : "spread"},
      {"PreemptionConfig",
       json::object{
           {"SystemSchedulerEnabled", !config.system_does_not_preempt()},
           {"SysBatchSchedulerEnabled", config.sysbatch_preempts()},
           {"BatchSchedulerEnabled", config.batch_preempts()},
           {"ServiceSchedulerEnabled", config.service_preempts()}}},
      {"MemoryOversubscriptionEnabled", true},
      {"MeshPool", std::string(MeshPoolOf(config))},
      {"CreateIndex", 0},
      {"ModifyIndex", config.modify_index()}};
  for (const char* name : kSwitchesOff) shown[name] = false;
  // A client that writes all of this back must not set a switch.
  for (const ClusterSwitch& one : kClusterSwitches) {
    const SchedulerConfig::Switch value = (config.*one.get)();
    shown[one.member] =
        value == kSwitchUnset ? json::value() : json::value(value == kSwitchOn);
  }
  return json::serialize(json::object{{"SchedulerConfig", std::move(shown)},
                                      {"Index", config.modify_index()}});
}

std::string EncodeSchedulerOutcome(const Outcome& outcome) {
  return json::serialize(json::object{{"Updated", !outcome.unchanged()},
                                      {"Index", outcome.index()}});
}

}  // namespace jaco::jobs::http
