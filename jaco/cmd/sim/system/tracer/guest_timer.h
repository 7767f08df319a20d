// A timer that a program has set, behind a signal or a timerfd.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_TIMER_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_TIMER_H_

#include <ctime>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/guest_clock.h"
#include "jaco/env/event_loop.h"

namespace jaco::sim {

// A time that is too long becomes about 160 years.
Duration DurationOf(const timespec& time);
timespec TimespecOf(Duration duration);

class GuestTimer {
 public:
  // `loop` and `clock` must outlive the timer. `id` is the clock to which
  // absolute times refer.
  GuestTimer(env::EventLoop& loop, const GuestClock& clock, clockid_t id,
             absl::AnyInvocable<void()> expire)
      : loop_(loop), clock_(clock), id_(id), expire_(std::move(expire)) {}
  ~GuestTimer() { loop_.Cancel(event_); }
  GuestTimer(const GuestTimer&) = delete;
  GuestTimer& operator=(const GuestTimer&) = delete;

  // These work like timer_gettime and timer_settime.
  itimerspec Get() const;
  void Set(const itimerspec& setting, bool is_absolute);

 private:
  void Schedule();

  env::EventLoop& loop_;
  const GuestClock& clock_;
  const clockid_t id_;
  absl::AnyInvocable<void()> expire_;
  std::optional<Instant> due_;
  Duration period_;
  env::TimerId event_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_GUEST_TIMER_H_
