// Computes the launch times of periodic jobs from cron patterns.

#ifndef JACO_JOBS_MODEL_CRON_H_
#define JACO_JOBS_MODEL_CRON_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

// Returns why `pattern` is invalid, or an empty string if it is valid. A
// pattern has five fields: minute, hour, day of the month, month and day of the
// week. A sixth field is the year. With seven fields, the first is the second.
std::string ValidateCron(absl::string_view pattern);

// Returns a time zone's UTC offset, like env::Clock::ZoneOffset.
using ZoneOffsets = absl::FunctionRef<std::optional<int32_t>(
    absl::string_view zone, absl::Time time)>;

// Returns the first time after `after_unix_ms` that matches one of the
// patterns, in Unix milliseconds. Returns 0 if there is none or the time zone
// is unknown. Times that daylight saving skips never match, and times that it
// repeats match twice.
int64_t NextMatch(const Periodic& periodic, int64_t after_unix_ms,
                  ZoneOffsets offsets);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_CRON_H_
