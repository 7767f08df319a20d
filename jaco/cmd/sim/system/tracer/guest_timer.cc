#include "jaco/cmd/sim/system/tracer/guest_timer.h"

#include <algorithm>
#include <cstdint>

namespace jaco::sim {
namespace {

constexpr int64_t kNanosPerSecond = Seconds(1).nanoseconds();
// Later than any wall time, and small enough to be added to one.
constexpr int64_t kGuestSecondsMax = 5'000'000'000;
// A shorter period would leave the programs no time to run.
constexpr Duration kTimerPeriodMin = Microseconds(50);

}  // namespace

Duration DurationOf(const timespec& time) {
  return Seconds(std::clamp<int64_t>(time.tv_sec, 0, kGuestSecondsMax)) +
         Nanoseconds(std::clamp<int64_t>(time.tv_nsec, 0, kNanosPerSecond));
}

timespec TimespecOf(Duration duration) {
  const int64_t nanos = std::max<int64_t>(duration.nanoseconds(), 0);
  return {nanos / kNanosPerSecond, nanos % kNanosPerSecond};
}

itimerspec GuestTimer::Get() const {
  if (!due_.has_value()) return {};
  return {TimespecOf(period_),
          TimespecOf(std::max(*due_ - clock_.now(), Microseconds(1)))};
}

void GuestTimer::Set(const itimerspec& setting, bool is_absolute) {
  loop_.Cancel(event_);
  due_.reset();
  const Duration first = DurationOf(setting.it_value);
  if (first == Duration()) return;
  due_ = clock_.now() + (is_absolute ? first - clock_.Read(id_) : first);
  period_ = DurationOf(setting.it_interval);
  Schedule();
}

void GuestTimer::Schedule() {
  event_ = loop_.After(clock_.TimeUntil(*due_), [this] {
    due_ = *due_ + std::max(period_, kTimerPeriodMin);
    if (period_ == Duration()) due_.reset();
    if (due_.has_value()) Schedule();
    expire_();
  });
}

}  // namespace jaco::sim
