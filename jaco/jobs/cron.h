// The times of periodic jobs.

#ifndef JACO_JOBS_CRON_H_
#define JACO_JOBS_CRON_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs {

// A pattern has five fields: minute, hour, day of the month, month, day of the
// week. A sixth is the year, and with a seventh the seconds come first. The
// result is empty for a good one.
std::string FlawOfCron(absl::string_view pattern);

// This answers as env::Clock::ZoneOffset does.
using ZoneOffsets = absl::FunctionRef<std::optional<int32_t>(
    absl::string_view zone, absl::Time time)>;

// The first time after `after_unix_ms` that one of the patterns matches, in
// Unix milliseconds; 0 when there is none, or the zone is not known. An hour
// that summer time skips has no matches, and one that comes twice has them
// twice.
int64_t NextMatch(const Periodic& periodic, int64_t after_unix_ms,
                  ZoneOffsets offsets);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CRON_H_
