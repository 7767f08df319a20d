#include "jaco/cmd/sim/system/tracer/calls/event_files.h"

#include <sys/signalfd.h>
#include <sys/syscall.h>

#include <csignal>
#include <cstring>
#include <utility>

#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {

TimerFile::TimerFile(Guest& guest, clockid_t clock)
    : timer_(guest.loop(), guest.clock(), clock, [this] {
        ++expirations_;
        MarkChanged();
      }) {}

void TimerFile::Update() {
  if (expirations_ > 0) MakeReadable();
}

uint64_t TimerFile::TakeExpirations(int fd) {
  if (expirations_ > 0) MakeUnreadable(fd);
  return std::exchange(expirations_, 0);
}

std::optional<std::string> TimerFile::Read(SystemCall& /*call*/, int fd) {
  const uint64_t count = TakeExpirations(fd);
  if (count == 0) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(&count), sizeof(count));
}

void SignalFile::Update() {
  const auto process = guest_.processes().find(process_);
  if (process != guest_.processes().end() &&
      (StatusOfThread(process->second->pid).pending & signals_) != 0) {
    MakeReadable();
  }
}

std::optional<std::string> SignalFile::Read(SystemCall& call, int fd) {
  const std::optional<siginfo_t> info = TakePendingSignal(call, signals_);
  MakeUnreadable(fd);
  Update();
  if (!info.has_value()) return std::nullopt;
  const signalfd_siginfo record{
      .ssi_signo = static_cast<uint32_t>(info->si_signo),
      .ssi_code = info->si_code,
      .ssi_pid = static_cast<uint32_t>(info->si_pid),
      .ssi_uid = info->si_uid,
      .ssi_status = info->si_status,
      .ssi_int = info->si_value.sival_int};
  return std::string(reinterpret_cast<const char*>(&record), sizeof(record));
}

void SignalFile::SetSignals(uint64_t signals) {
  signals_ = signals;
  MarkChanged();
}

std::optional<siginfo_t> TakePendingSignal(SystemCall& call, uint64_t signals) {
  struct Arguments {
    uint64_t signals;
    timespec timeout;
    siginfo_t info;
  } arguments{.signals = signals};
  if ((StatusOfThread(call.tracee().tid()).pending & signals) == 0) {
    return std::nullopt;
  }
  const auto [address, bytes] =
      call.guest().clock().ScratchOf(call.process().vdso);
  std::memcpy(bytes, &arguments, sizeof(arguments));
  call.tracee().Run(SYS_rt_sigtimedwait,
                    {address, address + offsetof(Arguments, info),
                     address + offsetof(Arguments, timeout), sizeof(signals)});
  std::memcpy(&arguments, bytes, sizeof(arguments));
  if (arguments.info.si_signo == SIGCHLD && arguments.info.si_code > 0) {
    arguments.info.si_utime = arguments.info.si_stime = 0;
  }
  return arguments.info;
}

}  // namespace jaco::sim
