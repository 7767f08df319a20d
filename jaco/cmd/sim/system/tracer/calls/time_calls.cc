// Clocks, sleeps, futexes and timers.

#include <linux/futex.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/times.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/calls/event_files.h"

namespace jaco::sim {
namespace {

bool IsCpuClock(clockid_t id) {
  return id < 0 || id == CLOCK_PROCESS_CPUTIME_ID ||
         id == CLOCK_THREAD_CPUTIME_ID;
}

Duration ReadGuestClock(SystemCall& call, clockid_t id) {
  return IsCpuClock(id) ? call.process().cpu_time
                        : call.guest().clock().Read(id);
}

timeval TimevalOf(const timespec& time) {
  return {time.tv_sec, time.tv_nsec / 1000};
}
timespec TimespecOfTimeval(const timeval& time) {
  return {time.tv_sec, time.tv_usec * 1000};
}

CallOutcome ClockGettime(SystemCall& call) {
  call.Put(call.argument(1),
           TimespecOf(ReadGuestClock(call, call.int_argument(0))));
  return Return(0);
}

CallOutcome ClockGetres(SystemCall& call) {
  call.Put(call.argument(1), timespec{0, 1});
  return Return(0);
}

CallOutcome Gettimeofday(SystemCall& call) {
  call.Put(call.argument(0),
           TimevalOf(TimespecOf(ReadGuestClock(call, CLOCK_REALTIME))));
  call.Put(call.argument(1), uint64_t{0});
  return Return(0);
}

CallOutcome TimeInSeconds(SystemCall& call) {
  const time_t seconds =
      TimespecOf(ReadGuestClock(call, CLOCK_REALTIME)).tv_sec;
  call.Put(call.argument(0), seconds);
  return Return(seconds);
}

CallOutcome Times(SystemCall& call) {
  constexpr int64_t kMillisecondsPerTick = 10;
  call.Put(call.argument(0),
           tms{.tms_utime = call.process().cpu_time.milliseconds() /
                            kMillisecondsPerTick});
  return Return(ReadGuestClock(call, CLOCK_MONOTONIC).milliseconds() /
                kMillisecondsPerTick);
}

CallOutcome Getrusage(SystemCall& call) {
  call.Put(call.argument(1),
           rusage{.ru_utime = TimevalOf(TimespecOf(call.process().cpu_time))});
  return Return(0);
}

// Sleeps for `time`, and writes what is left after a signal to `remaining`.
CallOutcome SleepFor(SystemCall& call, Duration time, uint64_t remaining) {
  if (call.HasExpired(time)) {
    if (!call.progress().has_waited) call.guest().Yield();
    return Return(0);
  }
  const CallOutcome outcome = call.Block(SystemCall::OnSignal::kFail);
  if (outcome.result == -EINTR)
    call.Put(remaining, TimespecOf(call.TimeLeft()));
  return outcome;
}

CallOutcome Nanosleep(SystemCall& call) {
  return SleepFor(call, DurationOf(call.Get<timespec>(call.argument(0))),
                  call.argument(1));
}

CallOutcome ClockNanosleep(SystemCall& call) {
  const Duration time = DurationOf(call.Get<timespec>(call.argument(2)));
  if ((call.argument(1) & TIMER_ABSTIME) == 0) {
    return SleepFor(call, time, call.argument(3));
  }
  return SleepFor(call, time - ReadGuestClock(call, call.int_argument(0)), 0);
}

CallOutcome SchedYield(SystemCall& call) {
  // A thread that yields again and again is waiting for another.
  call.thread().idleness += 20;
  call.guest().Yield();
  return Return(0);
}

CallOutcome FutexWait(SystemCall& call, WakeConditions::Futex futex,
                      bool is_absolute) {
  if (call.progress().result.has_value()) return Return(0);
  std::optional<Duration> timeout;
  if (!call.progress().has_waited) {
    if (call.Get<int>(futex.address) != call.int_argument(2))
      return Return(-EAGAIN);
    timeout = call.GetTimeout(call.argument(3));
  }
  if (timeout.has_value() && is_absolute) {
    const bool is_wall = (call.argument(1) & FUTEX_CLOCK_REALTIME) != 0;
    timeout = *timeout -
              ReadGuestClock(call, is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC);
  }
  if (call.HasExpired(timeout)) return Return(-ETIMEDOUT);
  futex.order = call.guest().NextFutexOrder();
  call.thread().wake.futex = futex;
  return call.Block(call.argument(3) == 0 ? SystemCall::OnSignal::kRestart
                                          : SystemCall::OnSignal::kFail);
}

CallOutcome Futex(SystemCall& call) {
  const int operation = call.int_argument(1) & FUTEX_CMD_MASK;
  const bool has_bits =
      operation == FUTEX_WAIT_BITSET || operation == FUTEX_WAKE_BITSET;
  const WakeConditions::Futex futex{
      .address = call.argument(0),
      .is_private = (call.argument(1) & FUTEX_PRIVATE_FLAG) != 0,
      .bits = has_bits ? static_cast<uint32_t>(call.argument(5)) : ~0u};
  switch (operation) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
      return FutexWait(call, futex, /*is_absolute=*/has_bits);
    case FUTEX_WAKE:
    case FUTEX_WAKE_BITSET:
      return Return(
          call.guest().WakeFutex(call.process(), futex, call.int_argument(2)));
    case FUTEX_CMP_REQUEUE:
      if (call.Get<int>(futex.address) != call.int_argument(5))
        return Return(-EAGAIN);
      [[fallthrough]];
    case FUTEX_REQUEUE:
      // Waking the threads is a valid way to move them to the other futex.
      return Return(call.guest().WakeFutex(call.process(), futex, INT32_MAX));
    default:
      return call.Unsupported(absl::StrCat("with operation ", operation));
  }
}

// Returns a timer that sends the signal that `event` describes.
std::unique_ptr<GuestTimer> MakeSignalTimer(SystemCall& call, clockid_t clock,
                                            const sigevent& event) {
  Guest& guest = call.guest();
  const auto expire = [&guest, &process = call.process(), event] {
    if (event.sigev_notify == SIGEV_NONE) return;
    siginfo_t info{};
    info.si_signo = event.sigev_signo;
    info.si_code = SI_TIMER;
    info.si_value = event.sigev_value;
    if (event.sigev_notify != SIGEV_THREAD_ID) {
      syscall(SYS_rt_sigqueueinfo, process.pid, info.si_signo, &info);
    }
    for (GuestThread* thread : process.threads) {
      if (event.sigev_notify == SIGEV_THREAD_ID &&
          thread->id == event._sigev_un._tid) {
        syscall(SYS_rt_tgsigqueueinfo, process.pid, thread->tracee.tid(),
                info.si_signo, &info);
      }
    }
    guest.OnSignalSent(process);
  };
  return std::make_unique<GuestTimer>(guest.loop(), guest.clock(), clock,
                                      expire);
}

constexpr sigevent kAlarmEvent{.sigev_signo = SIGALRM,
                               .sigev_notify = SIGEV_SIGNAL};

GuestTimer& AlarmTimerOf(SystemCall& call) {
  auto& timer = call.process().timers[GuestProcess::kAlarmTimer];
  if (timer == nullptr)
    timer = MakeSignalTimer(call, CLOCK_MONOTONIC, kAlarmEvent);
  return *timer;
}

CallOutcome Alarm(SystemCall& call) {
  GuestTimer& timer = AlarmTimerOf(call);
  const timespec left = timer.Get().it_value;
  timer.Set({{}, {static_cast<uint32_t>(call.argument(0)), 0}}, false);
  return Return(left.tv_sec + (left.tv_nsec > 0 ? 1 : 0));
}

// The timers that count CPU time never expire.
CallOutcome IntervalTimer(SystemCall& call) {
  const bool sets = call.number() == SYS_setitimer;
  itimerspec old{};
  if (call.int_argument(0) == ITIMER_REAL) {
    old = AlarmTimerOf(call).Get();
    if (sets) {
      const itimerval value = call.argument(1) == 0
                                  ? itimerval{}
                                  : call.Get<itimerval>(call.argument(1));
      AlarmTimerOf(call).Set({TimespecOfTimeval(value.it_interval),
                              TimespecOfTimeval(value.it_value)},
                             false);
    }
  }
  call.Put(call.argument(sets ? 2 : 1),
           itimerval{TimevalOf(old.it_interval), TimevalOf(old.it_value)});
  return Return(0);
}

CallOutcome TimerCreate(SystemCall& call) {
  auto& timers = call.process().timers;
  const int id = timers.empty() ? 0 : timers.rbegin()->first + 1;
  const clockid_t clock = call.int_argument(0);
  sigevent event = call.argument(1) == 0 ? kAlarmEvent
                                         : call.Get<sigevent>(call.argument(1));
  if (IsCpuClock(clock)) event.sigev_notify = SIGEV_NONE;
  timers[id] = MakeSignalTimer(call, clock, event);
  call.Put(call.argument(2), id);
  return Return(0);
}

// Serves the calls that set and get a timer, whose arguments are alike.
CallOutcome AccessTimer(SystemCall& call, GuestTimer& timer, bool sets) {
  call.Put(call.argument(sets ? 3 : 1), timer.Get());
  if (sets) {
    timer.Set(call.Get<itimerspec>(call.argument(2)),
              (call.argument(1) & TIMER_ABSTIME) != 0);
  }
  return Return(0);
}

CallOutcome UseTimer(SystemCall& call) {
  auto& timers = call.process().timers;
  const auto timer = timers.find(call.int_argument(0));
  if (timer == timers.end() || timer->first < 0) return Return(-EINVAL);
  if (call.number() == SYS_timer_getoverrun) return Return(0);
  if (call.number() != SYS_timer_delete) {
    return AccessTimer(call, *timer->second,
                       call.number() == SYS_timer_settime);
  }
  timers.erase(timer);
  return Return(0);
}

CallOutcome TimerfdCreate(SystemCall& call) {
  return Return(call.Install(
      std::make_unique<TimerFile>(call.guest(), call.int_argument(0)),
      call.int_argument(1)));
}

CallOutcome UseTimerfd(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  auto* const timer = file.As<TimerFile>();
  if (timer == nullptr) return Return(file.ok() ? -EINVAL : -EBADF);
  const bool sets = call.number() == SYS_timerfd_settime;
  if (sets) timer->TakeExpirations(file.fd.get());
  return AccessTimer(call, timer->timer(), sets);
}

}  // namespace

absl::Span<const CallHandler> TimeCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_alarm, Alarm},
      {SYS_clock_getres, ClockGetres},
      {SYS_clock_gettime, ClockGettime},
      {SYS_clock_nanosleep, ClockNanosleep},
      {SYS_futex, Futex},
      {SYS_getitimer, IntervalTimer},
      {SYS_setitimer, IntervalTimer},
      {SYS_getrusage, Getrusage},
      {SYS_gettimeofday, Gettimeofday},
      {SYS_nanosleep, Nanosleep},
      {SYS_sched_yield, SchedYield},
      {SYS_time, TimeInSeconds},
      {SYS_timer_create, TimerCreate},
      {SYS_timer_delete, UseTimer},
      {SYS_timer_getoverrun, UseTimer},
      {SYS_timer_gettime, UseTimer},
      {SYS_timer_settime, UseTimer},
      {SYS_timerfd_create, TimerfdCreate},
      {SYS_timerfd_gettime, UseTimerfd},
      {SYS_timerfd_settime, UseTimerfd},
      {SYS_times, Times},
  };
  return kHandlers;
}

}  // namespace jaco::sim
