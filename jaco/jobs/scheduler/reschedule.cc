#include "jaco/jobs/scheduler/reschedule.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace jaco::jobs {

std::optional<Duration> RescheduleDelay(const ReschedulePolicy& policy,
                                        const Allocation& failed) {
  std::vector<Reschedule> events;
  for (const Reschedule& event : failed.reschedules()) {
    if (!event.of_move()) events.push_back(event);
  }
  const auto ms_since = [&failed](const Reschedule& event) {
    return failed.finish_unix_ms() - event.unix_ms();
  };
  const int64_t interval_ms = Nanoseconds(policy.interval_ns()).milliseconds();
  const auto attempts = std::count_if(
      events.begin(), events.end(),
      [&](const Reschedule& event) { return ms_since(event) < interval_ms; });
  if (!policy.unlimited() && attempts >= policy.attempts()) return std::nullopt;

  const Duration first = Nanoseconds(policy.delay_ns());
  const Duration max = Nanoseconds(policy.max_delay_ns());
  if (policy.delay_function() == DELAY_FUNCTION_CONSTANT || events.empty() ||
      ms_since(*events.rbegin()) > max.milliseconds()) {
    return first;
  }
  const Duration last = Nanoseconds(events.rbegin()->delay_ns());
  Duration next = last * 2;
  if (policy.delay_function() == DELAY_FUNCTION_FIBONACCI) {
    const Duration before = events.size() < 2
                                ? Duration()
                                : Nanoseconds(events.rbegin()[1].delay_ns());
    // If the last delay was reset to the initial one, start a new Fibonacci
    // series.
    next = before > last ? last : last + before;
  }
  return std::clamp(next, first, max);
}

}  // namespace jaco::jobs
