// Durations in the text format of Go's time.Duration, which etcd's and Nomad's
// APIs use.

#ifndef JACO_BASE_GO_DURATION_H_
#define JACO_BASE_GO_DURATION_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jaco {

// Formats `duration` as Go does, for example "200ms" or "1m0s".
std::string GoDuration(absl::Duration duration);

// Parses a duration. Returns validation_failed unless it is finite.
absl::StatusOr<absl::Duration> ParseGoDuration(absl::string_view text);

}  // namespace jaco

#endif  // JACO_BASE_GO_DURATION_H_
