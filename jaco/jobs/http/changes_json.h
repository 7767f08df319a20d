// Decodes requests that change job versions, child jobs, deployments and the
// scheduler configuration. The rules in requests_json.h apply.

#ifndef JACO_JOBS_HTTP_CHANGES_JSON_H_
#define JACO_JOBS_HTTP_CHANGES_JSON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::jobs::http {

// `id` is the job key or deployment ID from the URL. If the body also has an
// ID, the two must match.
using DecodeChange = absl::StatusOr<Command> (*)(const std::string& id,
                                                 absl::string_view body);

absl::StatusOr<Command> DecodeRevert(const std::string& id,
                                     absl::string_view body);
absl::StatusOr<Command> DecodeStable(const std::string& id,
                                     absl::string_view body);
absl::StatusOr<Command> DecodeDispatch(const std::string& id,
                                       absl::string_view body);
absl::StatusOr<Command> DecodeForce(const std::string& id,
                                    absl::string_view body);
absl::StatusOr<Command> DecodeFail(const std::string& id,
                                   absl::string_view body);
absl::StatusOr<Command> DecodeUnblock(const std::string& id,
                                      absl::string_view body);
absl::StatusOr<Command> DecodePause(const std::string& id,
                                    absl::string_view body);
absl::StatusOr<Command> DecodePromote(const std::string& id,
                                      absl::string_view body);
absl::StatusOr<Command> DecodeVerdicts(const std::string& id,
                                       absl::string_view body);

struct ScaleRequest {
  JobScale scale;
  // Without a count, the request only reports an autoscaler's decision.
  bool has_count = false;
  std::vector<std::string> warnings;
};
absl::StatusOr<ScaleRequest> DecodeScale(const std::string& id,
                                         absl::string_view body);

// Absent booleans default to false, and the algorithm defaults to "spread".
absl::StatusOr<SchedulerConfig> DecodeSchedulerConfig(absl::string_view body);
std::string EncodeSchedulerConfig(const SchedulerConfig& config);
std::string EncodeSchedulerOutcome(const Outcome& outcome);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CHANGES_JSON_H_
