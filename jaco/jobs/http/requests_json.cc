#include "jaco/jobs/http/requests_json.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/net/api/nomad_calls.h"

namespace jaco::jobs::http {
namespace {

using job_body::Decode;
using job_body::Invalid;
using job_body::Members;

// If the source is too large, drops it with a warning instead of rejecting the
// job.
void ReadSubmission(const Members& members, JobRequest* request) {
  if (!members.exists()) return;
  Submission submission;
  submission.set_source(members.String("Source"));
  submission.set_format(members.String("Format"));
  submission.set_variables(members.String("Variables"));
  members.ReadPairs("VariableFlags", submission.mutable_variable_flags());
  if (submission.ByteSizeLong() > kSubmissionBytesMax) {
    request->warnings.push_back(
        absl::StrCat("the source of the job has more than ",
                     kSubmissionBytesMax, " bytes, and is not kept"));
    return;
  }
  *request->registration.mutable_submission() = std::move(submission);
}

// "Stop" belongs to the registration, and is not a key of job files.
absl::StatusOr<ReadJob> JobWithoutStop(boost::json::object job,
                                       absl::string_view region) {
  for (auto& member : job) {
    if (absl::EqualsIgnoreCase(net::View(member.key()), "Stop")) {
      member.value() = false;
    }
  }
  return JobFromJson(boost::json::value(std::move(job)), region);
}

absl::StatusOr<JobRequest> ReadJobRequest(const Members& members,
                                          absl::string_view region) {
  const Members job = members.Object("Job");
  if (!job.exists()) return Invalid("Job must be specified");
  JobRequest request;
  const boost::json::value& given = *members.Find("Job");
  const boost::json::value* const stop = job.Find("Stop");
  request.registration.set_stop(stop != nullptr && stop->is_bool() &&
                                stop->get_bool());
  auto read = request.registration.stop()
                  ? JobWithoutStop(given.get_object(), region)
                  : JobFromJson(given, region);
  if (!region.empty()) request.region = members.String("Region");
  if (read.ok() && request.region.empty()) request.region = read->job.region();
  if (read.ok()) {
    *request.registration.mutable_job() = std::move(read->job);
    request.warnings = std::move(read->warnings);
  }
  request.unreadable = read.status();
  if (job.Find("ID") == nullptr) {
    request.unreadable = Invalid("Job ID hasn't been provided");
  }
  if (read.ok() && absl::StrContains(job.String("ID"), kJobKeySeparator)) {
    request.unreadable = Invalid("a job ID cannot contain control characters");
  }
  request.diff = members.Bool("Diff");
  JobRegister& registration = request.registration;
  registration.set_enforce_index(members.Bool("EnforceIndex"));
  registration.set_version_index(
      static_cast<uint64_t>(members.Integer("JobModifyIndex")));
  registration.set_preserve_counts(members.Bool("PreserveCounts"));
  if (members.Bool("PreserveResources")) {
    return Invalid("PreserveResources is not supported yet");
  }
  if (members.Integer("EvalPriority") != 0) {
    request.warnings.emplace_back(
        "EvalPriority has no effect: evaluations have the job's priority");
  }
  ReadSubmission(members.Object("Submission"), &request);
  return request;
}

absl::StatusOr<ParsedJob> ReadParseRequest(const Members& members) {
  const std::string source = members.String("JobHCL");
  if (source.empty()) return Invalid("Job spec is empty");
  JobVariables variables;
  if (std::string text = members.String("Variables"); !text.empty()) {
    variables.files.push_back({"variables.hcl", std::move(text)});
  }
  // Unless the file names its region, only the registration decides it.
  variables.region = "${NOMAD_REGION}";
  auto read = ReadJobFile("input.hcl", source, variables);
  if (read.ok() && !read->job.region().empty()) {
    variables.region = {};
    read = ReadJobFile("input.hcl", source, variables);
  }
  if (read.ok()) {
    const bool canonical =
        members.Find("Canonicalize") == nullptr || members.Bool("Canonicalize");
    const bool has_region = !read->job.region().empty();
    return ParsedJob{.job = std::move(read->job),
                     .shows_namespace = canonical || read->names_namespace,
                     .shows_region = canonical || has_region};
  }
  return MakeError(
      CodeOf(read.status()),
      absl::StrCat("Failed to parse job: ", read.status().message()));
}

absl::StatusOr<HostDrain> ReadDrainRequest(const Members& members) {
  HostDrain drain;
  const Members spec = members.Object("DrainSpec");
  drain.set_enable(spec.exists());
  drain.set_deadline_ns(spec.Integer("Deadline"));
  if (drain.deadline_ns() > kDurationMax.nanoseconds()) {
    return Invalid("the Deadline of a drain must be at most ten years");
  }
  drain.set_ignore_system_jobs(spec.Bool("IgnoreSystemJobs"));
  drain.set_moves_volumes(spec.Bool("MoveVolumes"));
  drain.set_mark_eligible(members.Bool("MarkEligible"));
  members.ReadPairs("Meta", drain.mutable_meta());
  return drain;
}

absl::StatusOr<HostEligibility> ReadEligibilityRequest(const Members& members) {
  const std::string word = members.String("Eligibility");
  if (word != "eligible" && word != "ineligible") {
    return Invalid(absl::StrCat("invalid scheduling eligibility ",
                                net::QuotedForMessage(word)));
  }
  HostEligibility eligibility;
  eligibility.set_eligible(word == "eligible");
  return eligibility;
}

absl::StatusOr<AgentRequest> ReadSignalRequest(const Members& members) {
  AgentRequest agent_request;
  agent_request.set_task(members.String("Task"));
  const std::string name = absl::AsciiStrToUpper(members.String("Signal"));
  agent_request.set_signal(name.empty() ? "SIGKILL" : name);
  if (IsSignal(agent_request.signal())) return agent_request;
  return Invalid(absl::StrCat("the signal ", net::QuotedForMessage(name),
                              " is not one of ", kSignals));
}

}  // namespace

std::string NamespaceOfRequest(const net::Query& query, absl::string_view body,
                               absl::string_view fallback) {
  const auto is_absent = [](const std::string& name) {
    return name.empty() || name == "*";
  };
  std::string name = query.First("namespace").value_or("");
  if (is_absent(name)) {
    // The handler reports an invalid body.
    name = Decode<std::string>(body, [](const Members& members) {
             return members.String("Namespace");
           }).value_or("");
  }
  return is_absent(name) ? std::string(fallback) : name;
}

absl::StatusOr<JobRequest> DecodeJobRequest(absl::string_view body,
                                            absl::string_view region) {
  return Decode<JobRequest>(body, [region](const Members& members) {
    return ReadJobRequest(members, region);
  });
}

absl::StatusOr<ParsedJob> DecodeParseRequest(absl::string_view body) {
  return Decode<ParsedJob>(body, ReadParseRequest);
}

absl::StatusOr<JobEvaluate> DecodeEvaluateRequest(absl::string_view body) {
  return Decode<JobEvaluate>(body, [](const Members& members) {
    JobEvaluate evaluate;
    evaluate.set_force_reschedule(
        members.Object("EvalOptions").Bool("ForceReschedule"));
    return evaluate;
  });
}

absl::StatusOr<HostDrain> DecodeDrainRequest(absl::string_view body) {
  return Decode<HostDrain>(body, ReadDrainRequest);
}

absl::StatusOr<HostEligibility> DecodeEligibilityRequest(
    absl::string_view body) {
  return Decode<HostEligibility>(body, ReadEligibilityRequest);
}

absl::StatusOr<AgentRequest> DecodeRestartRequest(absl::string_view body) {
  return Decode<AgentRequest>(body, [](const Members& members) {
    AgentRequest agent_request;
    agent_request.set_task(members.String("TaskName"));
    agent_request.set_restart(true);
    return agent_request;
  });
}

absl::StatusOr<AgentRequest> DecodeSignalRequest(absl::string_view body) {
  return Decode<AgentRequest>(body, ReadSignalRequest);
}

bool RestartsAllTasks(absl::string_view body) {
  return Decode<bool>(
             body,
             [](const Members& members) { return members.Bool("AllTasks"); })
      .value_or(false);
}

absl::StatusOr<SearchRequest> DecodeSearchRequest(absl::string_view body) {
  return Decode<SearchRequest>(body, [](const Members& members) {
    return SearchRequest{members.String("Prefix"), members.String("Context")};
  });
}

}  // namespace jaco::jobs::http
