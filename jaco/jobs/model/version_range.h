// Compares version numbers for the `version` and `semver` operators.

#ifndef JACO_JOBS_MODEL_VERSION_RANGE_H_
#define JACO_JOBS_MODEL_VERSION_RANGE_H_

#include <optional>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

// Returns whether `version`, such as "1.2.3-rc.1+build", meets every bound in
// `range`, such as ">= 1.2, < 2". Returns false if `version` is malformed and
// nullopt if `range` is malformed.
//
// With `semver`, a pre-release sorts just below its release. Without `semver`,
// a pre-release only meets bounds that are pre-releases of the same version,
// and the `~>` operator is available.
std::optional<bool> IsInRange(absl::string_view version,
                              absl::string_view range, bool semver);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VERSION_RANGE_H_
