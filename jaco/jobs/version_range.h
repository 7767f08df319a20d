// Version numbers, as the operators `version` and `semver` compare them.

#ifndef JACO_JOBS_VERSION_RANGE_H_
#define JACO_JOBS_VERSION_RANGE_H_

#include <optional>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

// Whether `version`, as "1.2.3-rc.1+build", meets all of `range`, as ">= 1.2,
// < 2". A text that is no version meets nothing, and the result is nullopt for
// a range that cannot be read.
//
// With `semver` a pre-release is just below its release. Otherwise it meets
// only bounds that are pre-releases of the same numbers, and there is `~>`.
std::optional<bool> IsInRange(absl::string_view version,
                              absl::string_view range, bool semver);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_VERSION_RANGE_H_
