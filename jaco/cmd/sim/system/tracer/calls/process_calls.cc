// Starting and ending threads and programs, and what a program learns about its
// machine.

#include <elf.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/calls/random_bytes.h"
#include "jaco/cmd/sim/system/tracer/instructions.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {
namespace {

using TraceeReason = TraceeStop::Reason;

CallOutcome CloneThread(SystemCall& call) {
  constexpr uint64_t kEscapes = CLONE_UNTRACED | CLONE_NEWNS | CLONE_NEWUSER |
                                CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWIPC |
                                CLONE_NEWUTS | CLONE_NEWCGROUP;
  const uint64_t flags = call.number() == SYS_clone ? call.argument(0) : 0;
  if ((flags & kEscapes) != 0) return call.Unsupported("to create a namespace");
  if ((flags & CLONE_PIDFD) != 0) return Return(-EINVAL);
  const TraceeStop stop = call.tracee().ResumeCall();
  if (stop.reason != TraceeReason::kClone &&
      stop.reason != TraceeReason::kVfork) {
    return kPassToKernel;
  }
  GuestThread& child = call.guest().AddThread(stop.value, call.thread(),
                                              (flags & CLONE_THREAD) != 0);
  if ((flags & CLONE_CHILD_CLEARTID) != 0)
    child.cleared_at_exit = call.argument(3);
  if (stop.reason == TraceeReason::kVfork) {
    child.vfork_parent = call.thread().id;
    call.thread().phase = GuestThread::Phase::kInVfork;
  }
  return kPassToKernel;
}

// Gives a new program our vDSO, and random bytes from the seed.
void ReplaceAuxiliaryValues(SystemCall& call) {
  constexpr uint64_t kWord = sizeof(uint64_t);
  constexpr size_t kAuxiliaryRandomBytes = 16;
  const uint64_t stack = call.tracee().registers().rsp;
  uint64_t at = stack + (call.Get<uint64_t>(stack) + 2) * kWord;
  while (call.Get<uint64_t>(at) != 0) at += kWord;
  for (at += kWord;; at += 2 * kWord) {
    const auto entry = call.Get<Elf64_auxv_t>(at);
    if (entry.a_type == AT_NULL) return;
    if (entry.a_type == AT_SYSINFO_EHDR)
      call.Put(at + kWord, call.process().vdso);
    if (entry.a_type == AT_RANDOM) {
      call.PutBytes(entry.a_un.a_val,
                    RandomBytes(call.guest().entropy(), kAuxiliaryRandomBytes));
    }
  }
}

void PatchNewProgram(SystemCall& call) {
  const Sandbox& sandbox = call.guest().sandbox();
  for (const MemoryRegion& region : MemoryRegionsOf(call.tracee().tid())) {
    if (!region.executable() || region.inode == 0) continue;
    struct stat file {};
    const bool is_stable =
        fstatat(sandbox.root(), region.path.c_str() + 1, &file, 0) == 0 &&
        !sandbox.OwnsDevice(file.st_dev);
    PatchRandomInstructions(
        call.tracee(), {region.begin, region.end - region.begin, region.offset,
                        is_stable ? &file : nullptr});
  }
}

CallOutcome Execve(SystemCall& call) {
  Tracee& tracee = call.tracee();
  const std::string path =
      tracee.ReadString(call.argument(call.number() == SYS_execve ? 0 : 1));
  if (tracee.ResumeExec().reason != TraceeReason::kExec) return kPassToKernel;
  call.guest().OnExec(call.thread());
  if (!path.empty()) call.process().name = path.substr(path.rfind('/') + 1);
  if (tracee.ResumeCall().IsFinal()) return kPassToKernel;
  PatchNewProgram(call);
  tracee.BeginInjection();
  call.process().vdso = GuestClock::MapInto(tracee);
  tracee.EndInjection();
  if (call.process().vdso == 0)
    return call.Unsupported("for this kind of program");
  ReplaceAuxiliaryValues(call);
  return Return(0);
}

CallOutcome ExitProcess(SystemCall& call) {
  call.tracee().Run(SYS_exit_group, {call.argument(0)});
  return kPassToKernel;
}

CallOutcome ExitThread(SystemCall& call) {
  GuestThread& thread = call.thread();
  GuestProcess& process = call.process();
  const auto is_other = [&thread](const GuestThread* other) {
    return other != &thread && other->phase != GuestThread::Phase::kExited;
  };
  if (std::ranges::none_of(process.threads, is_other)) return ExitProcess(call);
  call.Put(thread.cleared_at_exit, 0);
  call.guest().WakeFutex(process, {thread.cleared_at_exit, false, ~0u}, 1);
  if (thread.id == process.id) {
    // The process's descriptors could not be borrowed without this thread.
    thread.phase = GuestThread::Phase::kExited;
    return kPassToKernel;
  }
  thread.tracee.Reap();
  call.guest().RemoveThread(thread);
  return kThreadIsGone;
}

CallOutcome SetTidAddress(SystemCall& call) {
  call.thread().cleared_at_exit = call.argument(0);
  return kPassToKernel;
}

// The exit of any process wakes the thread.
CallOutcome WaitForChild(SystemCall& call) {
  const bool is_wait4 = call.number() == SYS_wait4;
  const uint64_t options = call.argument(is_wait4 ? 2 : 3);
  const uint64_t first = call.argument(0);
  const uint64_t second = call.argument(1);
  long result = 0;
  bool found = false;
  if (is_wait4) {
    result =
        call.tracee().Run(SYS_wait4, {first, second, options | WNOHANG, 0});
    found = result > 0;
  } else {
    const uint64_t scratch =
        call.guest().clock().ScratchOf(call.process().vdso).address;
    const uint64_t info = call.argument(2) != 0 ? call.argument(2) : scratch;
    result = call.tracee().Run(SYS_waitid,
                               {first, second, info, options | WNOHANG, 0});
    found = result == 0 && call.Get<siginfo_t>(info).si_pid != 0;
  }
  if (found) call.Put(call.argument(is_wait4 ? 3 : 4), rusage{});
  if (found || result < 0 || (options & WNOHANG) != 0) return Return(result);
  return call.Block(SystemCall::OnSignal::kRestart);
}

CallOutcome Prctl(SystemCall& call) {
  const int option = call.int_argument(0);
  if (option == PR_SET_TSC || option == PR_SET_SECCOMP ||
      option == PR_SET_SYSCALL_USER_DISPATCH) {
    return call.Unsupported(absl::StrCat("with option ", option));
  }
  return kPassToKernel;
}

CallOutcome Getrandom(SystemCall& call) {
  const std::string bytes =
      RandomBytes(call.guest().entropy(), call.argument(1));
  call.PutBytes(call.argument(0), bytes);
  return Return(static_cast<long>(bytes.size()));
}

CallOutcome Sysinfo(SystemCall& call) {
  struct sysinfo info {};
  info.uptime = TimespecOf(call.guest().clock().Read(CLOCK_MONOTONIC)).tv_sec;
  info.totalram = info.freeram = kGuestMemoryBytes;
  info.mem_unit = 1;
  call.Put(call.argument(0), info);
  return Return(0);
}

CallOutcome SchedGetaffinity(SystemCall& call) {
  if (call.argument(1) < sizeof(uint64_t)) return Return(-EINVAL);
  call.Put(call.argument(2), (uint64_t{1} << call.guest().cpus()) - 1);
  return Return(sizeof(uint64_t));
}

CallOutcome SchedGetparam(SystemCall& call) {
  call.Put(call.argument(1), sched_param{});
  return Return(0);
}

CallOutcome Getcpu(SystemCall& call) {
  call.Put(call.argument(0), 0);
  call.Put(call.argument(1), 0);
  return Return(0);
}

// The kernel adds 20 to the nice value, and reverses it.
CallOutcome Getpriority(SystemCall& /*call*/) { return Return(20); }

// Address randomization stays off.
CallOutcome Personality(SystemCall& /*call*/) {
  return Return(ADDR_NO_RANDOMIZE);
}

}  // namespace

absl::Span<const CallHandler> ProcessCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_clone, CloneThread},
      {SYS_fork, CloneThread},
      {SYS_vfork, CloneThread},
      {SYS_execve, Execve},
      {SYS_execveat, Execve},
      {SYS_exit, ExitThread},
      {SYS_exit_group, ExitProcess},
      {SYS_getcpu, Getcpu},
      {SYS_getpriority, Getpriority},
      {SYS_getrandom, Getrandom},
      {SYS_personality, Personality},
      {SYS_prctl, Prctl},
      {SYS_sched_getaffinity, SchedGetaffinity},
      {SYS_sched_getparam, SchedGetparam},
      {SYS_set_tid_address, SetTidAddress},
      {SYS_sysinfo, Sysinfo},
      {SYS_wait4, WaitForChild},
      {SYS_waitid, WaitForChild},
  };
  return kHandlers;
}

}  // namespace jaco::sim
