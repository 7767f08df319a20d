// Reads Nomad's specification of a dynamic host volume.

#ifndef JACO_JOBS_CLI_VOLUME_SPEC_H_
#define JACO_JOBS_CLI_VOLUME_SPEC_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::cli {

// Converts HCL to the JSON of the API's "Volume". `name` appears in messages.
// Fails with parse_failed or too_large.
absl::StatusOr<std::string> VolumeSpecToJson(absl::string_view name,
                                             absl::string_view bytes);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_VOLUME_SPEC_H_
