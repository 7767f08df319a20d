#include "jaco/env/posix/posix_clock.h"

#include <time.h>

#include "absl/time/clock.h"
#include "jaco/base/check.h"

namespace jaco::env {

Instant PosixClock::Now() const {
  timespec time = {};
  JACO_CHECK(clock_gettime(CLOCK_BOOTTIME, &time) == 0);
  return Instant::FromNanoseconds(int64_t{time.tv_sec} * 1'000'000'000 +
                                  time.tv_nsec);
}

absl::Time PosixClock::WallNow() const { return absl::Now(); }

// Abseil would also take the path of any file, and the host's own zone, on
// which servers may differ.
std::optional<int32_t> PosixClock::ZoneOffset(absl::string_view zone,
                                              absl::Time time) const {
  const bool is_name = !zone.empty() && zone[0] >= 'A' && zone[0] <= 'Z' &&
                       zone.find('.') == zone.npos;
  absl::TimeZone loaded;
  if (!is_name || !absl::LoadTimeZone(zone, &loaded)) return std::nullopt;
  return loaded.At(time).offset;
}

}  // namespace jaco::env
