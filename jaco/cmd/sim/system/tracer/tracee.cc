#include "jaco/cmd/sim/system/tracer/tracee.h"

#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstring>

#include "jaco/base/check.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"
#include "jaco/cmd/sim/system/tracer/watchdog.h"

namespace jaco::sim {
namespace {

using Register = decltype(user_regs_struct::rax);
constexpr Register user_regs_struct::*kArgumentRegisters[] = {
    &user_regs_struct::rdi, &user_regs_struct::rsi, &user_regs_struct::rdx,
    &user_regs_struct::r10, &user_regs_struct::r8,  &user_regs_struct::r9};
constexpr long kSyscallInstruction = 0x050f;
constexpr uint64_t kSyscallInstructionBytes = 2;

pid_t WaitForTracee(pid_t tid, int& status) {
  pid_t found = -1;
  do {
    found = waitpid(tid, &status, __WALL);
  } while (found < 0 && errno == EINTR);
  JACO_CHECK_MSG(found > 0, "waitpid: ", std::strerror(errno));
  return found;
}

}  // namespace

long TraceeOptions() {
  return PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE |
         PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC |
         PTRACE_O_TRACEEXIT | PTRACE_O_EXITKILL;
}

const TraceeStop& Tracee::Wait(Watchdog::Watch watch) {
  using Reason = TraceeStop::Reason;
  int status = 0;
  Watchdog::Begin(pid_, tid_, watch);
  WaitForTracee(tid_, status);
  const Watchdog::Alarm alarm = Watchdog::End();
  if (Decode(status).IsFinal()) return stop_;
  if (alarm == Watchdog::Alarm::kStuck) return stop_ = {Reason::kStuck};
  has_stray_stop_ |= alarm == Watchdog::Alarm::kBusy;
  if (has_stray_stop_ && stop_.reason == Reason::kSignal &&
      stop_.value == SIGSTOP) {
    has_stray_stop_ = false;
    stop_ = {Reason::kInterrupted};
  } else if (alarm == Watchdog::Alarm::kBusy && stop_.reason == Reason::kCall) {
    // The call must not see the signal.
    LoadRegisters();
    Run(SYS_getpid, {});
    Rewind();
  }
  return stop_;
}

const TraceeStop& Tracee::Step() {
  // The kernel would reset the handler of a blocked SIGTRAP.
  uint64_t mask = 0;
  ptrace(PTRACE_GETSIGMASK, tid_, sizeof(mask), &mask);
  const uint64_t open = mask & ~SignalBit(SIGTRAP);
  if (open != mask) ptrace(PTRACE_SETSIGMASK, tid_, sizeof(open), &open);
  ptrace(PTRACE_SINGLESTEP, tid_, nullptr, nullptr);
  Wait(Watchdog::Watch::kStep);
  uint64_t after = 0;
  ptrace(PTRACE_GETSIGMASK, tid_, sizeof(after), &after);
  if (open != mask && after == open)
    ptrace(PTRACE_SETSIGMASK, tid_, sizeof(mask), &mask);
  if (stop_.reason != TraceeStop::Reason::kSignal || stop_.value != SIGTRAP)
    return stop_;
  // A breakpoint or another thread may also send SIGTRAP.
  siginfo_t info{};
  ptrace(PTRACE_GETSIGINFO, tid_, nullptr, &info);
  if (info.si_code == TRAP_TRACE || info.si_code == TRAP_BRKPT)
    stop_ = {TraceeStop::Reason::kInterrupted};
  return stop_;
}

const TraceeStop& Tracee::Decode(int status) {
  using Reason = TraceeStop::Reason;
  if (!WIFSTOPPED(status)) return stop_ = {Reason::kGone, status};
  if (WSTOPSIG(status) == (SIGTRAP | 0x80)) return stop_ = {Reason::kCallEnd};
  const int event = status >> 16;
  if (event == 0) return stop_ = {Reason::kSignal, WSTOPSIG(status)};
  if (event == PTRACE_EVENT_SECCOMP) return stop_ = {Reason::kCall};
  if (event == PTRACE_EVENT_EXEC) return stop_ = {Reason::kExec};
  unsigned long message = 0;
  ptrace(PTRACE_GETEVENTMSG, tid_, nullptr, &message);
  Reason reason = Reason::kClone;
  if (event == PTRACE_EVENT_EXIT) reason = Reason::kExit;
  if (event == PTRACE_EVENT_VFORK) reason = Reason::kVfork;
  return stop_ = {reason, static_cast<int>(message)};
}

const TraceeStop& Tracee::Resume(int signal, Watchdog::Watch watch) {
  ptrace(PTRACE_CONT, tid_, nullptr, static_cast<long>(signal));
  return Wait(watch);
}

const TraceeStop& Tracee::ResumeCall() {
  ptrace(PTRACE_SYSCALL, tid_, nullptr, nullptr);
  return Wait();
}

const TraceeStop& Tracee::ResumeExec() {
  ptrace(PTRACE_SYSCALL, tid_, nullptr, nullptr);
  for (;;) {
    int status = 0;
    const pid_t tid = WaitForTracee(-1, status);
    if (status >> 16 == PTRACE_EVENT_EXEC) tid_ = tid;
    if (tid == tid_) return Decode(status);
    if (WIFSTOPPED(status)) ptrace(PTRACE_CONT, tid, nullptr, nullptr);
  }
}

void Tracee::Reap() {
  while (stop_.reason != TraceeStop::Reason::kGone) {
    ptrace(PTRACE_CONT, tid_, nullptr, nullptr);
    int status = 0;
    WaitForTracee(tid_, status);
    Decode(status);
  }
}

// A killed thread is either on its way to the exit, or has stopped there.
bool Tracee::IsKilled() const {
  siginfo_t info{};
  return ptrace(PTRACE_GETSIGINFO, tid_, nullptr, &info) != 0 ||
         info.si_code == (SIGTRAP | PTRACE_EVENT_EXIT << 8);
}

void Tracee::LoadRegisters() {
  ptrace(PTRACE_GETREGS, tid_, nullptr, &registers_);
}

void Tracee::StoreRegisters() const {
  ptrace(PTRACE_SETREGS, tid_, nullptr, &registers_);
}

uint64_t Tracee::argument(int index) const {
  return registers_.*kArgumentRegisters[index];
}

long Tracee::Run(long number, std::initializer_list<uint64_t> arguments) {
  Rewind();
  user_regs_struct changed = registers_;
  changed.orig_rax = static_cast<Register>(number);
  size_t index = 0;
  for (const uint64_t value : arguments) {
    changed.*kArgumentRegisters[index++] = value;
  }
  ptrace(PTRACE_SETREGS, tid_, nullptr, &changed);
  return FinishRunning();
}

long Tracee::RunPending() {
  Rewind();
  return FinishRunning();
}

long Tracee::FinishRunning() {
  if (stop_.IsFinal() || ResumeCall().IsFinal()) return -ESRCH;
  JACO_CHECK(stop_.reason == TraceeStop::Reason::kCallEnd);
  return ptrace(PTRACE_PEEKUSER, tid_, offsetof(user_regs_struct, rax),
                nullptr);
}

void Tracee::Finish(long result) {
  user_regs_struct changed = registers_;
  changed.rax = static_cast<Register>(result);
  // The kernel skips a call with this number.
  if (stop_.reason == TraceeStop::Reason::kCall)
    changed.orig_rax = ~Register{0};
  ptrace(PTRACE_SETREGS, tid_, nullptr, &changed);
}

void Tracee::Rewind() {
  if (stop_.reason != TraceeStop::Reason::kCallEnd) return;
  user_regs_struct before = registers_;
  before.rax = before.orig_rax;
  before.rip -= kSyscallInstructionBytes;
  ptrace(PTRACE_SETREGS, tid_, nullptr, &before);
  // No signal handler may run on the way back into the call.
  uint64_t mask = 0;
  const uint64_t all = ~uint64_t{0};
  ptrace(PTRACE_GETSIGMASK, tid_, sizeof(mask), &mask);
  ptrace(PTRACE_SETSIGMASK, tid_, sizeof(all), &all);
  while (Resume().reason == TraceeStop::Reason::kSignal ||
         stop_.reason == TraceeStop::Reason::kInterrupted) {
  }
  ptrace(PTRACE_SETSIGMASK, tid_, sizeof(mask), &mask);
}

void Tracee::BeginInjection() {
  LoadRegisters();
  replaced_code_ = ptrace(PTRACE_PEEKTEXT, tid_, registers_.rip, nullptr);
  ptrace(PTRACE_POKETEXT, tid_, registers_.rip, kSyscallInstruction);
  registers_.rip += kSyscallInstructionBytes;
  registers_.orig_rax = SYS_execve;
}

void Tracee::EndInjection() {
  registers_.rip -= kSyscallInstructionBytes;
  ptrace(PTRACE_POKETEXT, tid_, registers_.rip, replaced_code_);
}

size_t Tracee::Read(uint64_t address, void* out, size_t size) const {
  const iovec local{out, size};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): an address in the tracee.
  const iovec remote{reinterpret_cast<void*>(address), size};
  return static_cast<size_t>(
      std::max<ssize_t>(process_vm_readv(tid_, &local, 1, &remote, 1, 0), 0));
}

size_t Tracee::Write(uint64_t address, const void* bytes, size_t size) const {
  const iovec local{const_cast<void*>(bytes), size};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): an address in the tracee.
  const iovec remote{reinterpret_cast<void*>(address), size};
  return static_cast<size_t>(
      std::max<ssize_t>(process_vm_writev(tid_, &local, 1, &remote, 1, 0), 0));
}

void Tracee::PatchByte(uint64_t address, uint8_t value) const {
  const uint64_t aligned = address / sizeof(long) * sizeof(long);
  long word = ptrace(PTRACE_PEEKTEXT, tid_, aligned, nullptr);
  std::memcpy(reinterpret_cast<char*>(&word) + (address - aligned), &value, 1);
  ptrace(PTRACE_POKETEXT, tid_, aligned, word);
}

std::string Tracee::ReadString(uint64_t address) const {
  char buffer[PATH_MAX];
  // Most strings end within the first, shorter read.
  for (const size_t size : {size_t{256}, sizeof(buffer)}) {
    const size_t read = Read(address, buffer, size);
    const size_t length = strnlen(buffer, read);
    if (length < read) return {buffer, length};
  }
  return "";
}

}  // namespace jaco::sim
