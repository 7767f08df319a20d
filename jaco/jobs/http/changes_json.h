// Decodes requests that change job versions, child jobs, deployments and the
// scheduler configuration. The rules in requests_json.h apply.

#ifndef JACO_JOBS_HTTP_CHANGES_JSON_H_
#define JACO_JOBS_HTTP_CHANGES_JSON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::net {

// `id` is the job key or deployment ID from the URL. If the body also has an
// ID, the two must match.
using DecodeChange = absl::StatusOr<jobs::Command> (*)(const std::string& id,
                                                       absl::string_view body);

absl::StatusOr<jobs::Command> DecodeRevert(const std::string& id,
                                           absl::string_view body);
absl::StatusOr<jobs::Command> DecodeStable(const std::string& id,
                                           absl::string_view body);
absl::StatusOr<jobs::Command> DecodeDispatch(const std::string& id,
                                             absl::string_view body);
absl::StatusOr<jobs::Command> DecodeForce(const std::string& id,
                                          absl::string_view body);
absl::StatusOr<jobs::Command> DecodeFail(const std::string& id,
                                         absl::string_view body);
absl::StatusOr<jobs::Command> DecodePause(const std::string& id,
                                          absl::string_view body);
absl::StatusOr<jobs::Command> DecodePromote(const std::string& id,
                                            absl::string_view body);
absl::StatusOr<jobs::Command> DecodeVerdicts(const std::string& id,
                                             absl::string_view body);

struct ScaleRequest {
  jobs::JobScale scale;
  // Without a count, the request only reports an autoscaler's decision.
  bool has_count = false;
  std::vector<std::string> warnings;
};
absl::StatusOr<ScaleRequest> DecodeScale(const std::string& id,
                                         absl::string_view body);

// Absent booleans default to false, and the algorithm defaults to "spread".
absl::StatusOr<jobs::SchedulerConfig> DecodeSchedulerConfig(
    absl::string_view body);
std::string EncodeSchedulerConfig(const jobs::SchedulerConfig& config);
std::string EncodeSchedulerOutcome(const jobs::Outcome& outcome);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_CHANGES_JSON_H_
