// Sending signals and waiting for them. The kernel queues and delivers them.

#include <sys/syscall.h>

#include <cerrno>
#include <csignal>
#include <memory>
#include <vector>

#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/calls/event_files.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {
namespace {

// SIGKILL acts without the thread being resumed.
void ReapKilledProcesses(SystemCall& call) {
  std::vector<GuestProcess*> killed;
  for (const auto& [id, process] : call.guest().processes()) {
    if (process.get() != &call.process() &&
        process->threads.front()->tracee.IsKilled()) {
      killed.push_back(process.get());
    }
  }
  for (GuestProcess* process : killed) call.guest().EndProcess(*process);
}

CallOutcome SendSignal(SystemCall& call) {
  const long number = call.number();
  const bool names_both =
      number == SYS_tgkill || number == SYS_rt_tgsigqueueinfo;
  const int target = call.int_argument(names_both ? 1 : 0);
  const int signal = call.int_argument(names_both ? 2 : 1);
  const long result = call.tracee().RunPending();
  if (signal == SIGKILL) ReapKilledProcesses(call);
  if (result != 0 || signal == 0) return Return(result);
  Guest& guest = call.guest();
  const auto thread = guest.threads().find(target);
  if (thread == guest.threads().end()) {
    for (const auto& [id, process] : guest.processes())
      guest.OnSignalSent(*process);
  } else if (names_both || number == SYS_tkill) {
    guest.OnSignalSent(*thread->second);
  } else {
    guest.OnSignalSent(thread->second->process);
  }
  return Return(0);
}

CallOutcome PauseForSignal(SystemCall& call) {
  return call.Block(SystemCall::OnSignal::kFail,
                    call.number() == SYS_pause ? 0 : call.argument(0));
}

CallOutcome Sigtimedwait(SystemCall& call) {
  const auto info =
      TakePendingSignal(call, call.Get<uint64_t>(call.argument(0)));
  if (info.has_value()) {
    call.Put(call.argument(1), *info);
    return Return(info->si_signo);
  }
  if (call.HasExpired(call.GetTimeout(call.argument(2))))
    return Return(-EAGAIN);
  return call.Block(SystemCall::OnSignal::kFail);
}

CallOutcome Signalfd(SystemCall& call) {
  const uint64_t signals = call.Get<uint64_t>(call.argument(1)) &
                           ~(SignalBit(SIGKILL) | SignalBit(SIGSTOP));
  const int fd = call.int_argument(0);
  if (fd == -1) {
    return Return(call.Install(
        std::make_unique<SignalFile>(call.guest(), call.process().id, signals),
        call.number() == SYS_signalfd4 ? call.int_argument(3) : 0));
  }
  auto* const file = call.Open(fd).As<SignalFile>();
  if (file == nullptr) return Return(-EINVAL);
  file->SetSignals(signals);
  return Return(fd);
}

}  // namespace

absl::Span<const CallHandler> SignalCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_kill, SendSignal},
      {SYS_rt_sigqueueinfo, SendSignal},
      {SYS_rt_tgsigqueueinfo, SendSignal},
      {SYS_tgkill, SendSignal},
      {SYS_tkill, SendSignal},
      {SYS_pause, PauseForSignal},
      {SYS_rt_sigsuspend, PauseForSignal},
      {SYS_rt_sigtimedwait, Sigtimedwait},
      {SYS_signalfd, Signalfd},
      {SYS_signalfd4, Signalfd},
  };
  return kHandlers;
}

}  // namespace jaco::sim
