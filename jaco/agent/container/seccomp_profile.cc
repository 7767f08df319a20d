#include "jaco/agent/container/seccomp_profile.h"

#include <sched.h>
#include <sys/personality.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/agent/container/json_arrays.h"

namespace jaco::agent {
namespace {

// The calls that are allowed with any arguments. runc skips the names that
// libseccomp does not know, and fails calls newer than all others with ENOSYS.
constexpr absl::string_view kAllowedCalls =
    // Opening, reading and writing files.
    "open openat openat2 creat close close_range dup dup2 dup3 fcntl fcntl64 "
    "flock ioctl read readv pread64 preadv preadv2 write writev pwrite64 "
    "pwritev pwritev2 lseek _llseek pipe pipe2 splice vmsplice tee sendfile "
    "sendfile64 copy_file_range truncate truncate64 ftruncate ftruncate64 "
    "fallocate readahead fadvise64 fadvise64_64 cachestat sync syncfs fsync "
    "fdatasync sync_file_range io_setup io_destroy io_submit io_cancel "
    "io_getevents io_pgetevents io_pgetevents_time64 "
    // Directories and names.
    "getcwd chdir fchdir getdents getdents64 mkdir mkdirat rmdir "
    "link linkat symlink symlinkat readlink readlinkat unlink "
    "unlinkat rename renameat renameat2 name_to_handle_at "
    // File metadata.
    "stat stat64 lstat lstat64 fstat fstat64 fstatat64 newfstatat statx "
    "statfs statfs64 fstatfs fstatfs64 statmount listmount access faccessat "
    "faccessat2 umask chmod fchmod fchmodat fchmodat2 chown chown32 lchown "
    "lchown32 fchown fchown32 fchownat utime utimes futimesat utimensat "
    "utimensat_time64 getxattr lgetxattr fgetxattr getxattrat setxattr "
    "lsetxattr fsetxattr setxattrat listxattr llistxattr flistxattr "
    "listxattrat removexattr lremovexattr fremovexattr removexattrat "
    // Waiting for events.
    "select _newselect pselect6 pselect6_time64 poll ppoll ppoll_time64 "
    "epoll_create epoll_create1 epoll_ctl epoll_wait epoll_pwait epoll_pwait2 "
    "eventfd eventfd2 inotify_init inotify_init1 inotify_add_watch "
    "inotify_rm_watch "
    // Memory.
    "brk mmap mmap2 munmap mremap mprotect mseal msync madvise mincore mlock "
    "mlock2 mlockall munlock munlockall remap_file_pages membarrier "
    "memfd_create memfd_secret map_shadow_stack pkey_alloc pkey_free "
    "pkey_mprotect "
    // Processes and debugging.
    "fork vfork execve execveat exit exit_group wait4 waitid waitpid getpid "
    "getppid getpgid getpgrp setpgid getsid setsid pidfd_open "
    "process_mrelease prctl ptrace process_vm_readv process_vm_writev "
    "uretprobe "
    // Threads.
    "gettid set_tid_address get_thread_area set_thread_area get_robust_list "
    "set_robust_list rseq futex futex_time64 futex_wait futex_waitv "
    "futex_wake futex_requeue "
    // Scheduling and limits.
    "sched_yield sched_getaffinity sched_setaffinity sched_getattr "
    "sched_setattr sched_getparam sched_setparam sched_getscheduler "
    "sched_setscheduler sched_get_priority_min sched_get_priority_max "
    "sched_rr_get_interval sched_rr_get_interval_time64 getpriority "
    "setpriority ioprio_get ioprio_set getrlimit ugetrlimit setrlimit "
    "prlimit64 getrusage times "
    // Signals.
    "kill tkill tgkill pidfd_send_signal pause restart_syscall sigaltstack "
    "signalfd signalfd4 sigprocmask sigreturn rt_sigaction rt_sigpending "
    "rt_sigprocmask rt_sigreturn rt_sigsuspend rt_sigqueueinfo "
    "rt_tgsigqueueinfo rt_sigtimedwait rt_sigtimedwait_time64 "
    // Users and privileges.
    "getuid getuid32 geteuid geteuid32 getresuid getresuid32 setuid setuid32 "
    "setreuid setreuid32 setresuid setresuid32 setfsuid setfsuid32 getgid "
    "getgid32 getegid getegid32 getresgid getresgid32 setgid setgid32 "
    "setregid setregid32 setresgid setresgid32 setfsgid setfsgid32 getgroups "
    "getgroups32 setgroups setgroups32 capget capset seccomp "
    "landlock_create_ruleset landlock_add_rule landlock_restrict_self "
    // Clocks and timers. Without CAP_SYS_TIME, adjtimex can only read.
    "time gettimeofday adjtimex clock_adjtime clock_adjtime64 clock_gettime "
    "clock_gettime64 clock_getres clock_getres_time64 nanosleep "
    "clock_nanosleep clock_nanosleep_time64 alarm getitimer setitimer "
    "timer_delete timer_getoverrun timer_create timer_gettime timer_gettime64 "
    "timer_settime timer_settime64 timerfd_create timerfd_gettime "
    "timerfd_gettime64 timerfd_settime timerfd_settime64 "
    // Sockets. 32-bit x86 programs need socketcall, whose arguments a filter
    // cannot inspect.
    "socketcall socketpair bind listen accept accept4 connect shutdown "
    "getsockname getpeername getsockopt setsockopt send sendto sendmsg "
    "sendmmsg recv recvfrom recvmsg recvmmsg recvmmsg_time64 "
    // System V and POSIX IPC.
    "ipc shmget shmat shmdt shmctl semget semop semtimedop semtimedop_time64 "
    "semctl msgget msgsnd msgrcv msgctl mq_open mq_unlink mq_notify "
    "mq_getsetattr mq_timedsend mq_timedsend_time64 mq_timedreceive "
    "mq_timedreceive_time64 "
    // The machine.
    "uname sysinfo getcpu getrandom "
    // Calls of single architectures.
    "arch_prctl modify_ldt arm_fadvise64_64 arm_sync_file_range "
    "sync_file_range2 breakpoint cacheflush set_tls swapcontext "
    "riscv_flush_icache riscv_hwprobe ";
// The calls that a capability adds.
constexpr std::pair<const char*, absl::string_view> kCallsOfCapabilities[] = {
    {"BPF", "bpf"},
    {"DAC_READ_SEARCH", "open_by_handle_at"},
    {"PERFMON", "perf_event_open"},
    {"SYSLOG", "syslog"},
    {"SYS_ADMIN",
     "clone clone3 setns unshare mount umount umount2 mount_setattr move_mount "
     "open_tree fsopen fsconfig fsmount fspick quotactl quotactl_fd "
     "sethostname setdomainname fanotify_init fanotify_mark bpf "
     "perf_event_open syslog"},
    {"SYS_BOOT", "reboot"},
    {"SYS_CHROOT", "chroot"},
    {"SYS_MODULE", "init_module finit_module delete_module"},
    {"SYS_NICE", "mbind get_mempolicy set_mempolicy set_mempolicy_home_node"},
    {"SYS_PACCT", "acct"},
    {"SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"SYS_RAWIO", "ioperm iopl"},
    {"SYS_TIME", "stime settimeofday clock_settime clock_settime64"},
    {"SYS_TTY_CONFIG", "vhangup"}};
// The socket families that a capability adds.
constexpr std::pair<const char*, uint32_t> kFamiliesOfCapabilities[] = {
    {"NET_RAW", AF_PACKET}, {"NET_ADMIN", AF_KEY}, {"NET_ADMIN", AF_PPPOX}};
// The deny list. These calls need no capability, and reach parts of the kernel
// that have no namespace or have often allowed an escape from one.
constexpr absl::string_view kDeniedCalls =
    "add_key bpf keyctl perf_event_open request_key setns syslog unshare "
    "userfaultfd";
// System calls that are reported as unimplemented, which makes programs use a
// fallback. A seccomp filter cannot inspect the flags of clone3.
constexpr absl::string_view kMissingCalls = "clone3 io_uring_setup";
// The filter kills programs of any other architecture. An empty list means the
// host's own architecture.
#if defined(__x86_64__)
constexpr absl::string_view kArchitectures =
    "SCMP_ARCH_X86_64 SCMP_ARCH_X86 SCMP_ARCH_X32";
#elif defined(__aarch64__)
constexpr absl::string_view kArchitectures = "SCMP_ARCH_AARCH64 SCMP_ARCH_ARM";
#else
constexpr absl::string_view kArchitectures;
#endif
// Families that are not listed, such as AF_VSOCK and AF_ALG, reach beyond the
// host's network or into rarely used parts of the kernel.
constexpr uint32_t kSocketFamilies[] = {AF_UNIX,    AF_INET, AF_INET6,
                                        AF_NETLINK, AF_CAN,  AF_BLUETOOTH,
                                        AF_TIPC,    AF_SMC};
// The last value only reads the personality.
constexpr uint32_t kPersonalities[] = {PER_LINUX, PER_LINUX32, UNAME26,
                                       uint32_t{UNAME26} | PER_LINUX32,
                                       UINT32_MAX};
constexpr uint32_t kNamespaceFlags = CLONE_NEWCGROUP | CLONE_NEWIPC |
                                     CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWPID |
                                     CLONE_NEWUSER | CLONE_NEWUTS;

boost::json::object AllowCalls(absl::string_view names) {
  return {{"names", WordsOf(names)}, {"action", "SCMP_ACT_ALLOW"}};
}

boost::json::object FailCalls(absl::string_view names, int error) {
  return {{"names", WordsOf(names)},
          {"action", "SCMP_ACT_ERRNO"},
          {"errnoRet", error}};
}

// Returns a rule that allows a call whose first argument is `value`.
boost::json::object AllowCallWith(absl::string_view name, uint32_t value) {
  boost::json::object rule = AllowCalls(name);
  rule["args"] = boost::json::array(
      1, boost::json::object{
             {"index", 0}, {"op", "SCMP_CMP_EQ"}, {"value", value}});
  return rule;
}

// Limits `rule` to calls whose argument `index` has `bits` within `mask`.
boost::json::object IfBitsAre(boost::json::object rule, int index,
                              uint32_t mask, uint32_t bits) {
  rule["args"] =
      boost::json::array(1, boost::json::object{{"index", index},
                                                {"op", "SCMP_CMP_MASKED_EQ"},
                                                {"value", mask},
                                                {"valueTwo", bits}});
  return rule;
}

void AddCapabilityRules(const Privileges& privileges,
                        boost::json::array& rules) {
  const auto& held = privileges.capabilities;
  for (const auto& [capability, calls] : kCallsOfCapabilities) {
    if (held.contains(capability)) rules.push_back(AllowCalls(calls));
  }
  for (const auto& [capability, family] : kFamiliesOfCapabilities) {
    if (held.contains(capability)) {
      rules.push_back(AllowCallWith("socket", family));
    }
  }
  if (!held.contains("SYS_ADMIN")) {
    rules.push_back(IfBitsAre(AllowCalls("clone"), 0, kNamespaceFlags, 0));
    rules.push_back(FailCalls(kMissingCalls, ENOSYS));
  }
  // A raw_exec task could open a device node that a container has made in
  // alloc/. Only the two types of devices have the bit S_IFCHR.
  if (privileges.has_extra_capabilities) {
    rules.push_back(AllowCalls("mknod mknodat"));
  } else {
    rules.push_back(IfBitsAre(AllowCalls("mknod"), 1, S_IFCHR, 0));
    rules.push_back(IfBitsAre(AllowCalls("mknodat"), 2, S_IFCHR, 0));
  }
}

boost::json::array AllowListRules(const Privileges& privileges) {
  boost::json::array rules;
  rules.push_back(AllowCalls(kAllowedCalls));
  for (const uint32_t family : kSocketFamilies) {
    rules.push_back(AllowCallWith("socket", family));
  }
  for (const uint32_t persona : kPersonalities) {
    rules.push_back(AllowCallWith("personality", persona));
  }
  AddCapabilityRules(privileges, rules);
  return rules;
}

boost::json::array DenyListRules() {
  return {
      FailCalls(kDeniedCalls, EPERM), FailCalls(kMissingCalls, ENOSYS),
      IfBitsAre(FailCalls("clone", EPERM), 0, CLONE_NEWUSER, CLONE_NEWUSER)};
}

}  // namespace

boost::json::object SeccompProfile(const Privileges& privileges,
                                   bool allows_x32) {
  const absl::string_view architectures =
      absl::StripSuffix(kArchitectures, allows_x32 ? "" : " SCMP_ARCH_X32");
  const bool denies = privileges.seccomp == Privileges::Seccomp::kDenyList;
  return {{"defaultAction", denies ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO"},
          {"architectures", WordsOf(architectures)},
          {"syscalls", denies ? DenyListRules() : AllowListRules(privileges)}};
}

}  // namespace jaco::agent
