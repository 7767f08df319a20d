// Decodes the request bodies that Nomad's clients send about jobs and nodes. As
// in Go, names are case-insensitive, null is the same as absent, and unknown
// members are ignored. The functions fail with parse_failed or
// validation_failed.

#ifndef JACO_JOBS_HTTP_REQUESTS_JSON_H_
#define JACO_JOBS_HTTP_REQUESTS_JSON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::http {

// Returns the namespace in the query, or else the one in the body, or else
// `fallback`. "*" counts as absent. The name is not validated.
std::string NamespaceOfRequest(const net::Query& query, absl::string_view body,
                               absl::string_view fallback);

// The body of a register, plan or validate request.
struct JobRequest {
  JobRegister registration;
  std::vector<std::string> warnings;
  bool diff = false;
  std::string region;  // Of the request, or else of its job. May be empty.
  // The error if the job itself could not be parsed. `registration` then has no
  // job.
  absl::Status unreadable;
};
// `region` is that of this server, if it has one.
absl::StatusOr<JobRequest> DecodeJobRequest(absl::string_view body,
                                            absl::string_view region = "");

struct ParsedJob {
  Job job;
  // These are false if the file names none and the request has "Canonicalize":
  // false, with which a client asks whether it may choose them itself.
  bool shows_namespace = true;
  bool shows_region = true;
};
// Parses the job file in the body of /v1/jobs/parse.
absl::StatusOr<ParsedJob> DecodeParseRequest(absl::string_view body);

// The caller must set the job, node or allocation ID in these results.
absl::StatusOr<JobEvaluate> DecodeEvaluateRequest(absl::string_view body);
absl::StatusOr<HostDrain> DecodeDrainRequest(absl::string_view body);
absl::StatusOr<HostEligibility> DecodeEligibilityRequest(
    absl::string_view body);
absl::StatusOr<AgentRequest> DecodeRestartRequest(absl::string_view body);
absl::StatusOr<AgentRequest> DecodeSignalRequest(absl::string_view body);

// Returns true if a restart request also covers the tasks that have finished.
bool RestartsAllTasks(absl::string_view body);

struct SearchRequest {
  std::string prefix;
  std::string context;
};
absl::StatusOr<SearchRequest> DecodeSearchRequest(absl::string_view body);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_REQUESTS_JSON_H_
