// The bodies that ask for changes of versions, children and deployments, and
// those of the scheduler's configuration. The rules are those of
// requests_json.h.

#ifndef JACO_RESOURCES_JOB_CHANGES_JSON_H_
#define JACO_RESOURCES_JOB_CHANGES_JSON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

// `id` is that of the path. A body may repeat it, and must not name another.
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
  bool has_count = false;  // without one it only tells of a decision
  std::vector<std::string> warnings;
};
absl::StatusOr<ScaleRequest> DecodeScale(const std::string& id,
                                         absl::string_view body);

// A member that is absent is false, and the algorithm is then "spread".
absl::StatusOr<jobs::SchedulerConfig> DecodeSchedulerConfig(
    absl::string_view body);
std::string EncodeSchedulerConfig(const jobs::SchedulerConfig& config);
std::string EncodeSchedulerOutcome(const jobs::Outcome& outcome);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_CHANGES_JSON_H_
