#include "jaco/cmd/sim/system/tracer/calls/call_table.h"

#include <fcntl.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <initializer_list>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"

namespace jaco::sim {
namespace {

constexpr size_t kCallNumbers = 512;
// Calls that Debian 12's headers do not have yet.
constexpr int kSysFchmodat2 = 452;
constexpr int kSysMseal = 462;

// These never block, and their effects depend only on the node's own state.
constexpr int kUnseenCalls[] = {
    // Memory.
    SYS_brk, SYS_madvise, SYS_membarrier, SYS_memfd_create, SYS_mremap,
    SYS_munmap, SYS_shmat, SYS_shmctl, SYS_shmdt, SYS_shmget,
    // Descriptors.
    SYS_close, SYS_close_range, SYS_dup, SYS_dup2, SYS_dup3, SYS_epoll_create,
    SYS_epoll_create1, SYS_epoll_ctl, SYS_eventfd, SYS_eventfd2,
    SYS_inotify_add_watch, SYS_inotify_init, SYS_inotify_init1,
    SYS_inotify_rm_watch, SYS_lseek, SYS_pipe, SYS_pipe2, SYS_socketpair,
    // Reading files and directories.
    SYS_chdir, SYS_fchdir, SYS_getcwd, SYS_getdents, SYS_getdents64,
    SYS_pread64, SYS_preadv, SYS_readlink, SYS_readlinkat, SYS_umask,
    // The process itself.
    SYS_arch_prctl, SYS_capget, SYS_capset, SYS_get_robust_list, SYS_getegid,
    SYS_geteuid, SYS_getgid, SYS_getgroups, SYS_getpgid, SYS_getpgrp,
    SYS_getpid, SYS_getppid, SYS_getresgid, SYS_getresuid, SYS_getrlimit,
    SYS_getsid, SYS_gettid, SYS_getuid, SYS_prlimit64, SYS_rt_sigaction,
    SYS_rt_sigpending, SYS_rt_sigprocmask, SYS_rt_sigreturn,
    SYS_set_robust_list, SYS_setgid, SYS_setgroups, SYS_setpgid, SYS_setregid,
    SYS_setresgid, SYS_setresuid, SYS_setreuid, SYS_setrlimit, SYS_setsid,
    SYS_setuid, SYS_sigaltstack, SYS_uname};

// These succeed without an effect. Most are hints.
constexpr int kIgnoredCalls[] = {SYS_chown,
                                 SYS_fadvise64,
                                 SYS_fchown,
                                 SYS_fchownat,
                                 SYS_ioprio_get,
                                 SYS_ioprio_set,
                                 SYS_lchown,
                                 SYS_mlock,
                                 SYS_mlock2,
                                 SYS_mlockall,
                                 SYS_munlock,
                                 SYS_munlockall,
                                 SYS_readahead,
                                 SYS_sched_get_priority_max,
                                 SYS_sched_get_priority_min,
                                 SYS_sched_getscheduler,
                                 SYS_sched_setaffinity,
                                 SYS_sched_setparam,
                                 SYS_sched_setscheduler,
                                 SYS_setpriority,
                                 SYS_sync_file_range};

// These fail with ENOSYS, as on a kernel that lacks them. Programs that use
// them have another way.
constexpr int kAbsentCalls[] = {
    SYS_clone3,        SYS_copy_file_range,   SYS_get_mempolicy,
    SYS_io_setup,      SYS_io_uring_setup,    SYS_mbind,
    SYS_mincore,       SYS_openat2,           SYS_perf_event_open,
    SYS_pidfd_open,    SYS_pidfd_send_signal, SYS_pkey_alloc,
    SYS_preadv2,       SYS_pwritev2,          SYS_rseq,
    SYS_sched_getattr, SYS_sched_setattr,     SYS_set_mempolicy,
    SYS_statx,         kSysFchmodat2,         kSysMseal};

// These fail as on a file system without extended attributes.
constexpr int kAttributeCalls[] = {
    SYS_fgetxattr,    SYS_flistxattr, SYS_fremovexattr, SYS_fsetxattr,
    SYS_getxattr,     SYS_lgetxattr,  SYS_listxattr,    SYS_llistxattr,
    SYS_lremovexattr, SYS_lsetxattr,  SYS_removexattr,  SYS_setxattr};

void AddCallRule(scmp_filter_ctx filter, uint32_t action, int number,
                 std::initializer_list<scmp_arg_cmp> conditions = {}) {
  JACO_CHECK_MSG(
      seccomp_rule_add_array(filter, action, number,
                             static_cast<unsigned>(conditions.size()),
                             conditions.begin()) == 0,
      "system call ", number);
}

// Lets the kernel execute the common forms of calls that have a handler.
void AllowHarmlessForms(scmp_filter_ctx filter) {
  AddCallRule(filter, SCMP_ACT_ALLOW, SYS_mmap,
              {{3, SCMP_CMP_MASKED_EQ, MAP_ANONYMOUS, MAP_ANONYMOUS}});
  AddCallRule(filter, SCMP_ACT_ALLOW, SYS_mprotect,
              {{2, SCMP_CMP_MASKED_EQ, PROT_WRITE, 0}});
  for (const scmp_datum_t command :
       {F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETFL, F_SETFL}) {
    AddCallRule(filter, SCMP_ACT_ALLOW, SYS_fcntl, {{1, SCMP_CMP_EQ, command}});
  }
  for (const scmp_datum_t request : {FIONBIO, FIOCLEX, TCGETS}) {
    AddCallRule(filter, SCMP_ACT_ALLOW, SYS_ioctl, {{1, SCMP_CMP_EQ, request}});
  }
}

std::string BuildCallFilter() {
  scmp_filter_ctx filter = seccomp_init(SCMP_ACT_TRACE(0));
  JACO_CHECK(filter != nullptr);
  // A 32-bit call ends the process with SIGSYS.
  seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_KILL_PROCESS);
  seccomp_attr_set(filter, SCMP_FLTATR_CTL_OPTIMIZE, 2);
  const std::pair<absl::Span<const int>, uint32_t> groups[] = {
      {kUnseenCalls, SCMP_ACT_ALLOW},
      {kIgnoredCalls, SCMP_ACT_ERRNO(0)},
      {kAbsentCalls, SCMP_ACT_ERRNO(ENOSYS)},
      {kAttributeCalls, SCMP_ACT_ERRNO(EOPNOTSUPP)}};
  for (const auto& [numbers, action] : groups) {
    for (const int number : numbers) AddCallRule(filter, action, number);
  }
  // Go and Rust copy the data themselves after this error.
  AddCallRule(filter, SCMP_ACT_ERRNO(EINVAL), SYS_splice);
  AllowHarmlessForms(filter);
  const env::Descriptor file(memfd_create("filter", MFD_CLOEXEC));
  JACO_CHECK(seccomp_export_bpf(filter, file.get()) == 0);
  seccomp_release(filter);
  lseek(file.get(), 0, SEEK_SET);
  return env::ReadRest(file.get(), size_t{1} << 20);
}

auto IndexCallHandlers() {
  std::array<decltype(CallHandler::handle), kCallNumbers> table{};
  for (const auto group :
       {FileCalls(), NameCalls(), PollCalls(), ProcessCalls(), SignalCalls(),
        SocketCalls(), TimeCalls(), TransferCalls()}) {
    for (const auto& [number, handle] : group) {
      table.at(static_cast<size_t>(number)) = handle;
    }
  }
  return table;
}

}  // namespace

CallOutcome HandleSystemCall(SystemCall& call) {
  static const auto kHandlers = IndexCallHandlers();
  const auto number = static_cast<size_t>(call.number());
  if (number >= kCallNumbers || kHandlers[number] == nullptr) {
    return call.Unsupported();
  }
  return kHandlers[number](call);
}

const std::string& CallFilter() {
  static const std::string& filter = *new std::string(BuildCallFilter());
  return filter;
}

std::string SystemCallName(long number) {
  char* const known = seccomp_syscall_resolve_num_arch(
      SCMP_ARCH_X86_64, static_cast<int>(number));
  if (known == nullptr) return absl::StrCat("system call ", number);
  std::string name = known;
  std::free(known);
  return name;
}

}  // namespace jaco::sim
