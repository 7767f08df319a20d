#include "jaco/cmd/sim/system/tracer/watchdog.h"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>

#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

constexpr Duration kWatchdogTick = Milliseconds(250);
// A thread that uses no CPU time at all gets this many times the limit.
constexpr int64_t kBlockedFactor = 3;

// Shared with the signal handler.
struct WatchedWait {
  std::atomic<pid_t> pid = 0;
  std::atomic<pid_t> tid = 0;  // 0 while there is no wait.
  std::atomic<int> ticks = 0;
  std::atomic<Watchdog::Alarm> alarm = Watchdog::Alarm::kNone;
  std::atomic<bool> stops_busy = false;
  Duration limit;
  // Only the handler uses these.
  Duration first_cpu;
  Duration last_cpu;
  Duration blocked;
};
WatchedWait watched_wait;

Duration CpuTimeOf(pid_t pid) {
  clockid_t clock = 0;
  timespec time{};
  if (clock_getcpuclockid(pid, &clock) == 0) clock_gettime(clock, &time);
  return Seconds(time.tv_sec) + Nanoseconds(time.tv_nsec);
}

void OnWatchdogTick(int /*signal*/) {
  WatchedWait& wait = watched_wait;
  if (wait.tid == 0 || wait.alarm != Watchdog::Alarm::kNone) return;
  const int saved_errno = errno;
  const Duration cpu = CpuTimeOf(wait.pid);
  const bool is_first = wait.ticks++ == 0;
  if (is_first) wait.first_cpu = cpu;
  wait.blocked = is_first || cpu != wait.last_cpu
                     ? Duration()
                     : wait.blocked + kWatchdogTick;
  wait.last_cpu = cpu;
  if (cpu - wait.first_cpu > wait.limit ||
      wait.blocked > wait.limit * kBlockedFactor) {
    wait.alarm = Watchdog::Alarm::kStuck;
  } else if (wait.stops_busy && !is_first && wait.blocked == Duration()) {
    wait.alarm = Watchdog::Alarm::kBusy;
  }
  if (wait.alarm != Watchdog::Alarm::kNone) tgkill(wait.pid, wait.tid, SIGSTOP);
  errno = saved_errno;
}

}  // namespace

Watchdog::Watchdog(Duration limit) {
  watched_wait.limit = limit;
  struct sigaction action {};
  action.sa_handler = OnWatchdogTick;
  action.sa_flags = SA_RESTART;
  sigaction(SIGRTMIN, &action, &replaced_);
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGRTMIN;
  JACO_CHECK(timer_create(CLOCK_MONOTONIC, &event, &timer_) == 0);
  const timespec tick{0, kWatchdogTick.nanoseconds()};
  const itimerspec period{tick, tick};
  timer_settime(timer_, 0, &period, nullptr);
}

Watchdog::~Watchdog() {
  timer_delete(timer_);
  sigaction(SIGRTMIN, &replaced_, nullptr);
}

void Watchdog::Begin(pid_t pid, pid_t tid, Watch watch) {
  if (watch == Watch::kForStuck || watch == Watch::kForBusy)
    watched_wait.ticks = 0;
  watched_wait.alarm = Alarm::kNone;
  watched_wait.stops_busy =
      watch == Watch::kForBusy || watch == Watch::kContinued;
  watched_wait.pid = pid;
  watched_wait.tid = tid;
}

Watchdog::Alarm Watchdog::End() {
  watched_wait.tid = 0;
  return watched_wait.alarm;
}

}  // namespace jaco::sim
