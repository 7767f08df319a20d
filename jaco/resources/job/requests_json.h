// The bodies that Nomad's clients send about jobs and hosts. As in Go, names
// have any case, null stands for nothing, and unknown members do not count. The
// errors are parse_failed and validation_failed.

#ifndef JACO_RESOURCES_JOB_REQUESTS_JSON_H_
#define JACO_RESOURCES_JOB_REQUESTS_JSON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

// validation_failed for any namespace but "default", "*" and none.
absl::Status CheckNamespace(absl::string_view name);

// The body of a registration, a plan or a validation.
struct JobRequest {
  jobs::JobRegister registration;
  std::vector<std::string> warnings;
  bool diff = false;
  // The job itself cannot be read; the registration has none then.
  absl::Status unreadable;
};
absl::StatusOr<JobRequest> DecodeJobRequest(absl::string_view body);

// Reads the job file in the body of /v1/jobs/parse.
absl::StatusOr<jobs::Job> DecodeParseRequest(absl::string_view body);

// These leave the id of the job, host or allocation to the caller.
absl::StatusOr<jobs::JobEvaluate> DecodeEvaluateRequest(absl::string_view body);
absl::StatusOr<jobs::HostDrain> DecodeDrainRequest(absl::string_view body);
absl::StatusOr<jobs::HostEligibility> DecodeEligibilityRequest(
    absl::string_view body);
absl::StatusOr<jobs::Errand> DecodeRestartRequest(absl::string_view body);
absl::StatusOr<jobs::Errand> DecodeSignalRequest(absl::string_view body);

struct SearchRequest {
  std::string prefix;
  std::string context;
};
absl::StatusOr<SearchRequest> DecodeSearchRequest(absl::string_view body);

// `text` in quotes, escaped and cut short, for a message.
std::string QuotedForMessage(absl::string_view text);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_REQUESTS_JSON_H_
