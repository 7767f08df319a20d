// Decides which thread of a node runs, and runs it.

#include <poll.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/guest.h"
#include "jaco/cmd/sim/system/tracer/instructions.h"

namespace jaco::sim {
namespace {

using Phase = GuestThread::Phase;
using StopReason = TraceeStop::Reason;

// The simulated time that a system call takes.
constexpr Duration kCallCost = Microseconds(1);
// A thread keeps running for up to this many calls, unless it blocks.
constexpr uint64_t kCallsPerTurnMax = 40;
// A thread that polls without ever waiting would take a million calls for each
// simulated second. Beyond this idleness, it sleeps after each call, for longer
// and longer.
constexpr int kIdlenessWithoutSleep = 200;
constexpr Duration kIdleSleepStep = Microseconds(4);
constexpr Duration kIdleSleepMax = Milliseconds(2);
// A thread that prints this often without waiting counts as idle too.
constexpr int kPrintsWithoutWaitMax = 200'000;
// A spinning thread lets the others run, for at most a second at a time.
// Finding that it spins takes real time, so a node may spin only now and then.
constexpr Duration kSpinSleep = Milliseconds(1);
constexpr int kSpinTurnsMax = 1000;
constexpr int kSpinsMax = 20;
// A thread that gets this many signals without a call is in a loop.
constexpr int kSignalsBetweenCallsMax = 1'000'000;

// The kernel reports the CPU time that a child has used.
void HideChildTimes(pid_t tid) {
  siginfo_t info{};
  ptrace(PTRACE_GETSIGINFO, tid, nullptr, &info);
  if (info.si_code <= 0) return;
  info.si_utime = info.si_stime = 0;
  ptrace(PTRACE_SETSIGINFO, tid, nullptr, &info);
}

}  // namespace

bool Guest::stopped() const {
  return has_ended_ || context_.computer.cut_off().has_value();
}

void Guest::Wake(GuestThread& thread) {
  if (thread.phase == Phase::kInVfork || thread.phase == Phase::kExited) return;
  loop().Cancel(std::exchange(thread.timer, 0));
  thread.blocked = false;
  // The futex stays, so that no wake is lost until the call is handled again.
  thread.wake.polled.clear();
  thread.wake.descriptors.clear();
  ScheduleTurn();
}

void Guest::Block(GuestThread& thread, std::optional<Instant> until) {
  thread.blocked = true;
  if (!until.has_value()) return;
  thread.timer =
      loop().After(clock_.TimeUntil(*until), [this, &thread] { Wake(thread); });
}

void Guest::ScheduleTurn() {
  if (has_ended_ || std::exchange(has_turn_, true)) return;
  // The node is busy until the world has caught up with its clock.
  loop().After(clock_.TimeUntil(clock_.now()), [this] { RunTurn(); });
}

void Guest::RunTurn() {
  clock_.Update();
  if (virtual_files_.Update()) WakeReadyThreads();
  if (GuestThread* thread = stopped() ? nullptr : PickThread()) {
    calls_left_ = schedule_.Between(1, kCallsPerTurnMax);
    while (calls_left_-- > 0 && !stopped() &&
           (thread->phase != Phase::kAtCall || HandleCall(*thread)) &&
           RunToNextCall(*thread)) {
    }
    virtual_files_.RemoveClosed();
    virtual_files_.Update();
    WakeReadyThreads();
  }
  has_turn_ = false;
  if (std::ranges::any_of(
          threads_, [](const auto& entry) { return !entry.second->blocked; })) {
    ScheduleTurn();
  }
}

void Guest::WakeReadyThreads() {
  polled_.clear();
  for (const auto& [id, thread] : threads_) {
    const std::vector<pollfd>& own = thread->wake.polled;
    polled_.insert(polled_.end(), own.begin(), own.end());
  }
  if (polled_.empty() || PollNow(polled_) == 0) return;
  auto next = polled_.begin();
  for (const auto& [id, thread] : threads_) {
    const auto first = next;
    next += static_cast<ptrdiff_t>(thread->wake.polled.size());
    if (std::any_of(first, next, [](pollfd one) { return one.revents != 0; })) {
      Wake(*thread);
    }
  }
}

GuestThread* Guest::PickThread() {
  uint64_t runnable = 0;
  for (const auto& [id, thread] : threads_) {
    if (thread->blocked) continue;
    // Linux gives a signal for a process to its first thread if it can.
    if (thread->may_have_signal && id == thread->process.id)
      return thread.get();
    ++runnable;
  }
  uint64_t skipped = runnable > 1 ? schedule_.Below(runnable) : 0;
  for (const auto& [id, thread] : threads_) {
    if (!thread->blocked && skipped-- == 0) return thread.get();
  }
  return nullptr;
}

bool Guest::HandleCall(GuestThread& thread) {
  using Kind = CallOutcome::Kind;
  thread.wake = {};
  SystemCall call(*this, thread);
  CallOutcome outcome = HandleSystemCall(call);
  if (outcome.kind == Kind::kGone) return false;
  if (thread.tracee.stop().IsFinal()) {
    OnFinalStop(thread);
    return false;
  }
  if (outcome.kind == Kind::kBlocked) {
    thread.tracee.Rewind();
    thread.idleness = thread.prints_since_wait = 0;
    thread.progress.has_waited = true;
    Block(thread, thread.progress.deadline);
    return false;
  }
  if (outcome.kind == Kind::kReturn) {
    if (call.has_bad_address()) outcome.result = -EFAULT;
    thread.tracee.Finish(outcome.result);
  }
  Record(thread, outcome);
  thread.progress = {};
  if (thread.phase == Phase::kAtCall) thread.phase = Phase::kReady;
  const bool prints = thread.tracee.number() == SYS_write &&
                      (thread.tracee.argument(0) == STDOUT_FILENO ||
                       thread.tracee.argument(0) == STDERR_FILENO);
  const bool is_useful =
      outcome.moved_data &&
      (!prints || ++thread.prints_since_wait < kPrintsWithoutWaitMax);
  thread.idleness = is_useful ? 0 : thread.idleness + 1;
  if (thread.phase != Phase::kReady) {
    Block(thread, std::nullopt);
  } else if (thread.idleness > kIdlenessWithoutSleep) {
    const int steps = thread.idleness - kIdlenessWithoutSleep;
    Block(thread,
          clock_.now() + std::min(kIdleSleepStep * steps, kIdleSleepMax));
  }
  return !thread.blocked && !stopped();
}

void Guest::Record(const GuestThread& thread, const CallOutcome& outcome) {
  clock_.Advance(kCallCost);
  thread.process.cpu_time = thread.process.cpu_time + kCallCost;
  const user_regs_struct& registers = thread.tracee.registers();
  // The simulator's own code is at a different address in each run.
  const bool is_program = thread.process.vdso != 0;
  const uint64_t place = is_program ? Mix64(registers.rip) ^ registers.rsp : 0;
  const bool returned = outcome.kind == CallOutcome::Kind::kReturn;
  context_.observer.OnCall(
      {thread, thread.tracee.number(),
       is_program ? thread.tracee.argument(0) : 0,
       returned ? std::optional(outcome.result) : std::nullopt,
       Mix64(Mix64(place) ^ static_cast<uint64_t>(outcome.result)) ^
           outcome.digest});
}

bool Guest::RunToNextCall(GuestThread& thread) {
  Tracee& tracee = thread.tracee;
  thread.may_have_signal = false;
  int signal = 0;
  for (int signals = 0; signals < kSignalsBetweenCallsMax; ++signals) {
    const TraceeStop stop = RunUntilStop(thread, signal);
    if (thread.spin.has_value()) {
      Block(thread, clock_.now() + kSpinSleep);
      return false;
    }
    if (stop.IsFinal()) {
      OnFinalStop(thread);
      return false;
    }
    tracee.LoadRegisters();
    if (stop.reason == StopReason::kCall) {
      thread.phase = Phase::kAtCall;
      thread.last_call = tracee.number();
      thread.spin_turns = 0;
      return true;
    }
    signal = stop.value;
    if (signal == SIGSTOP) {
      Fail("unsupported_call", thread,
           "gets SIGSTOP, which the simulator does not support");
      return false;
    }
    if (signal == SIGCHLD) HideChildTimes(tracee.tid());
    if (EmulateInstruction(tracee, clock_.now(), entropy_)) {
      clock_.Advance(kCallCost);
      signal = 0;
    }
  }
  Fail("program_hung", thread, "gets signals in a loop, and makes no call");
  return false;
}

TraceeStop Guest::RunUntilStop(GuestThread& thread, int signal) {
  using Watch = Watchdog::Watch;
  Tracee& tracee = thread.tracee;
  if (thread.spin.has_value()) {
    Watchdog::Begin(0, 0, Watch::kForStuck);  // Forgets the last wait.
    if (KeepsSpinning(tracee, *thread.spin) &&
        ++thread.spin_turns < kSpinTurnsMax)
      return tracee.stop();
    thread.spin.reset();
    if (tracee.stop().reason != StopReason::kInterrupted) return tracee.stop();
  }
  const bool may_spin =
      thread.spin_turns < kSpinTurnsMax && spins_found_ < kSpinsMax;
  tracee.Resume(signal, may_spin ? Watch::kForBusy : Watch::kForStuck);
  while (tracee.stop().reason == StopReason::kInterrupted) {
    if (may_spin) thread.spin = FindSpinLoop(tracee);
    if (thread.spin.has_value()) {
      ++spins_found_;
      break;
    }
    if (tracee.stop().reason == StopReason::kInterrupted)
      tracee.Resume(0, may_spin ? Watch::kContinued : Watch::kForStuck);
  }
  return tracee.stop();
}

void Guest::OnFinalStop(GuestThread& thread) {
  Tracee& tracee = thread.tracee;
  const TraceeStop stop = tracee.stop();
  if (stop.reason == StopReason::kStuck) {
    tracee.LoadRegisters();
    return Fail(
        "program_hung", thread,
        tracee.number() >= 0
            ? absl::StrCat("blocks in ", SystemCallName(tracee.number()),
                           ", where the simulator cannot wake it")
            : absl::StrCat("never yields: thread ", thread.id,
                           " runs without a system call after ",
                           SystemCallName(thread.last_call)));
  }
  if (stop.reason == StopReason::kExit) {
    context_.observer.OnExiting(thread, thread.process.id == first_process_,
                                stop.value);
  }
  EndProcess(thread.process);
}

}  // namespace jaco::sim
