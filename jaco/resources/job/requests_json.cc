#include "jaco/resources/job/requests_json.h"

#include <boost/json.hpp>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/limits.h"
#include "jaco/net/sansio/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

constexpr size_t kBodyDepthMax = 32;

absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

// The members of one object. A member that is absent or wrong reads as zero.
class Members {
 public:
  // Both are borrowed. `status` takes the first error; `object` may be null.
  Members(const json::object* object, absl::Status* status)
      : object_(object), status_(status) {}

  bool exists() const { return object_ != nullptr; }

  const json::value* Find(absl::string_view name) const {
    if (object_ == nullptr) return nullptr;
    for (const auto& entry : *object_) {
      if (absl::EqualsIgnoreCase(View(entry.key()), name) &&
          !entry.value().is_null()) {
        return &entry.value();
      }
    }
    return nullptr;
  }

  Members Object(absl::string_view name) const {
    const json::value* value = Of(name, json::kind::object, "an object");
    return {value == nullptr ? nullptr : &value->get_object(), status_};
  }
  std::string String(absl::string_view name) const {
    const json::value* value = Of(name, json::kind::string, "a string");
    return value == nullptr ? "" : std::string(View(value->get_string()));
  }
  bool Bool(absl::string_view name) const {
    const json::value* value = Of(name, json::kind::bool_, "true or false");
    return value != nullptr && value->get_bool();
  }
  int64_t Integer(absl::string_view name) const {
    const json::value* value = Of(name, json::kind::int64, "a whole number");
    return value == nullptr ? 0 : value->get_int64();
  }
  void ReadPairs(absl::string_view name, jobs::Pairs* pairs) const {
    const Members members = Object(name);
    if (!members.exists()) return;
    // In the order of the keys, each pair goes to the end.
    std::map<absl::string_view, absl::string_view> sorted;
    for (const auto& entry : *members.object_) {
      if (!entry.value().is_string()) return Wrong(name, "made of strings");
      sorted[View(entry.key())] = View(entry.value().get_string());
    }
    for (const auto& [key, value] : sorted) jobs::SetValue(key, value, pairs);
  }

 private:
  const json::value* Of(absl::string_view name, json::kind kind,
                        absl::string_view what) const {
    const json::value* value = Find(name);
    if (value == nullptr || value->kind() == kind) return value;
    Wrong(name, what);
    return nullptr;
  }
  void Wrong(absl::string_view name, absl::string_view what) const {
    status_->Update(
        FieldError(name, absl::StrCat("\"", name, "\" must be ", what)));
  }

  const json::object* object_;
  absl::Status* status_;
};

// `read` makes a StatusOr<Request> of the Members of the body.
template <typename Request, typename Read>
absl::StatusOr<Request> Decode(absl::string_view body, Read read) {
  json::parse_options options;
  options.max_depth = kBodyDepthMax;
  json::error_code error;
  const json::value value = body.empty()
                                ? json::value()
                                : json::parse(Json(body), error, {}, options);
  if (error) {
    return MakeError(ErrorCode::kParseFailed,
                     absl::StrCat("invalid JSON: ", error.message()));
  }
  if (!value.is_object() && !value.is_null()) {
    return Invalid("the body is not a JSON object");
  }
  absl::Status status;
  const Members members(value.if_object(), &status);
  status.Update(CheckNamespace(members.String("Namespace")));
  absl::StatusOr<Request> request = read(members);
  if (!status.ok()) return status;
  return request;
}

// A source that is too large is no reason to refuse its job.
void ReadSubmission(const Members& members, JobRequest* request) {
  if (!members.exists()) return;
  jobs::Submission submission;
  submission.set_source(members.String("Source"));
  submission.set_format(members.String("Format"));
  submission.set_variables(members.String("Variables"));
  members.ReadPairs("VariableFlags", submission.mutable_variable_flags());
  if (submission.ByteSizeLong() > jobs::kSubmissionBytesMax) {
    request->warnings.push_back(
        absl::StrCat("the source of the job has more than ",
                     jobs::kSubmissionBytesMax, " bytes, and is not kept"));
    return;
  }
  *request->registration.mutable_submission() = std::move(submission);
}

absl::StatusOr<JobRequest> ReadJobRequest(const Members& members) {
  const Members job = members.Object("Job");
  if (!job.exists()) return Invalid("Job must be specified");
  JobRequest request;
  auto read = jobs::JobFromJson(*members.Find("Job"));
  if (read.ok()) {
    *request.registration.mutable_job() = std::move(read->job);
    request.warnings = std::move(read->warnings);
  }
  request.unreadable = read.status();
  if (job.Find("ID") == nullptr) {
    request.unreadable = Invalid("Job ID hasn't been provided");
  }
  request.diff = members.Bool("Diff");
  jobs::JobRegister& registration = request.registration;
  registration.set_enforce_index(members.Bool("EnforceIndex"));
  registration.set_version_index(
      static_cast<uint64_t>(members.Integer("JobModifyIndex")));
  registration.set_preserve_counts(members.Bool("PreserveCounts"));
  if (members.Bool("PreserveResources")) {
    return Invalid("PreserveResources is not supported yet");
  }
  if (members.Integer("EvalPriority") != 0) {
    request.warnings.push_back(
        "EvalPriority has no effect: evaluations have the job's priority");
  }
  ReadSubmission(members.Object("Submission"), &request);
  return request;
}

absl::StatusOr<jobs::Job> ReadParseRequest(const Members& members) {
  const std::string source = members.String("JobHCL");
  if (source.empty()) return Invalid("Job spec is empty");
  jobs::JobVariables variables;
  if (std::string text = members.String("Variables"); !text.empty()) {
    variables.files.push_back({"variables.hcl", std::move(text)});
  }
  auto read = jobs::ReadJobFile("input.hcl", source, variables);
  if (read.ok()) return std::move(read->job);
  return MakeError(
      CodeOf(read.status()),
      absl::StrCat("Failed to parse job: ", read.status().message()));
}

absl::StatusOr<jobs::HostDrain> ReadDrainRequest(const Members& members) {
  jobs::HostDrain drain;
  const Members spec = members.Object("DrainSpec");
  drain.set_enable(spec.exists());
  drain.set_deadline_ns(spec.Integer("Deadline"));
  if (drain.deadline_ns() > jobs::kDurationMax.nanoseconds()) {
    return Invalid("the Deadline of a drain is ten years at most");
  }
  drain.set_mark_eligible(members.Bool("MarkEligible"));
  members.ReadPairs("Meta", drain.mutable_meta());
  return drain;
}

absl::StatusOr<jobs::HostEligibility> ReadEligibilityRequest(
    const Members& members) {
  const std::string word = members.String("Eligibility");
  if (word != "eligible" && word != "ineligible") {
    return Invalid(absl::StrCat("invalid scheduling eligibility ",
                                QuotedForMessage(word)));
  }
  jobs::HostEligibility eligibility;
  eligibility.set_eligible(word == "eligible");
  return eligibility;
}

absl::StatusOr<jobs::Errand> ReadSignalRequest(const Members& members) {
  jobs::Errand errand;
  errand.set_task(members.String("Task"));
  const std::string name = absl::AsciiStrToUpper(members.String("Signal"));
  errand.set_signal(name.empty() ? "SIGKILL" : name);
  if (jobs::IsSignal(errand.signal())) return errand;
  return Invalid(absl::StrCat("the signal ", QuotedForMessage(name),
                              " is none of ", jobs::kSignals));
}

}  // namespace

absl::Status CheckNamespace(absl::string_view name) {
  if (name.empty() || name == "default" || name == "*") return absl::OkStatus();
  return Invalid(absl::StrCat("the namespace ", QuotedForMessage(name),
                              " does not exist: other namespaces than "
                              "\"default\" are not supported yet"));
}

absl::StatusOr<JobRequest> DecodeJobRequest(absl::string_view body) {
  return Decode<JobRequest>(body, ReadJobRequest);
}

absl::StatusOr<jobs::Job> DecodeParseRequest(absl::string_view body) {
  return Decode<jobs::Job>(body, ReadParseRequest);
}

absl::StatusOr<jobs::JobEvaluate> DecodeEvaluateRequest(
    absl::string_view body) {
  return Decode<jobs::JobEvaluate>(body, [](const Members& members) {
    jobs::JobEvaluate evaluate;
    evaluate.set_force_reschedule(
        members.Object("EvalOptions").Bool("ForceReschedule"));
    return evaluate;
  });
}

absl::StatusOr<jobs::HostDrain> DecodeDrainRequest(absl::string_view body) {
  return Decode<jobs::HostDrain>(body, ReadDrainRequest);
}

absl::StatusOr<jobs::HostEligibility> DecodeEligibilityRequest(
    absl::string_view body) {
  return Decode<jobs::HostEligibility>(body, ReadEligibilityRequest);
}

absl::StatusOr<jobs::Errand> DecodeRestartRequest(absl::string_view body) {
  return Decode<jobs::Errand>(body, [](const Members& members) {
    jobs::Errand errand;
    errand.set_task(members.String("TaskName"));
    errand.set_restart(true);
    return errand;
  });
}

absl::StatusOr<jobs::Errand> DecodeSignalRequest(absl::string_view body) {
  return Decode<jobs::Errand>(body, ReadSignalRequest);
}

absl::StatusOr<SearchRequest> DecodeSearchRequest(absl::string_view body) {
  return Decode<SearchRequest>(body, [](const Members& members) {
    return SearchRequest{members.String("Prefix"), members.String("Context")};
  });
}

std::string QuotedForMessage(absl::string_view text) {
  return absl::StrCat(
      "\"", absl::CHexEscape(text.substr(0, jobs::kNameBytesMax)), "\"");
}

}  // namespace jaco::net
