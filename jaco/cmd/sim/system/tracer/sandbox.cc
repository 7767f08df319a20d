#include "jaco/cmd/sim/system/tracer/sandbox.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// The descriptor of process 1 on which ConnectToTracer's sockets arrive.
constexpr int kListenerFd = 3;
constexpr sockaddr_un kListenerAddress{.sun_family = AF_UNIX,
                                       .sun_path = "\0jaco-sim"};
constexpr int kCannotRunExitCode = 127;

[[noreturn]] void ExitWithMessage(absl::string_view message) {
  env::WriteAll(STDERR_FILENO, absl::StrCat(message, "\n"));
  _exit(kCannotRunExitCode);
}

absl::Status MapGuestUser(uid_t user, gid_t group) {
  const std::pair<const char*, std::string> files[] = {
      {"/proc/self/setgroups", "deny"},
      {"/proc/self/uid_map", absl::StrCat(kGuestUser, " ", user, " 1")},
      {"/proc/self/gid_map", absl::StrCat(kGuestUser, " ", group, " 1")}};
  for (const auto& [path, contents] : files) {
    const env::Descriptor file(open(path, O_WRONLY | O_CLOEXEC));
    if (!file.ok() || !env::WriteAll(file.get(), contents)) {
      return SandboxError(absl::StrCat("write ", path));
    }
  }
  return absl::OkStatus();
}

// No packet uses the interface. It only lets programs list their addresses.
absl::Status ConfigureGuestNetwork(const GuestSpec& spec) {
  const env::Descriptor control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq up{};
  std::memcpy(up.ifr_name, "lo", sizeof("lo"));
  up.ifr_flags = IFF_UP;
  ifreq alias{};
  std::memcpy(alias.ifr_name, "lo:0", sizeof("lo:0"));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(spec.ip);
  std::memcpy(&alias.ifr_addr, &address, sizeof(address));
  if (ioctl(control.get(), SIOCSIFFLAGS, &up) != 0 ||
      ioctl(control.get(), SIOCSIFADDR, &alias) != 0 ||
      sethostname(spec.host_name.data(), spec.host_name.size()) != 0) {
    return SandboxError("set the node's address and name");
  }
  return absl::OkStatus();
}

absl::Status OpenTracerListener() {
  const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (listener != kListenerFd ||
      bind(listener, reinterpret_cast<const sockaddr*>(&kListenerAddress),
           sizeof(kListenerAddress)) != 0 ||
      listen(listener, 1) != 0) {
    return SandboxError("listen on a Unix socket");
  }
  return absl::OkStatus();
}

// Removes what the program could inherit from the simulator's own start.
void ResetInheritedState() {
  for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  // A core limit of 1 also stops the kernel from starting a core handler.
  const std::pair<__rlimit_resource, rlim_t> limits[] = {
      {RLIMIT_NOFILE, 4096}, {RLIMIT_STACK, 8 << 20}, {RLIMIT_CORE, 1}};
  for (const auto& [resource, wanted] : limits) {
    rlimit limit{};
    getrlimit(resource, &limit);
    limit.rlim_cur = limit.rlim_max = std::min(wanted, limit.rlim_max);
    setrlimit(resource, &limit);
  }
  setsid();
  personality(ADDR_NO_RANDOMIZE);
}

[[noreturn]] void RunGuestProgram(const GuestSpec& spec,
                                  const std::string& filter) {
  close(kListenerFd);
  ResetInheritedState();
  if (chdir(spec.working_directory.c_str()) != 0) {
    ExitWithMessage(
        SandboxError("change to " + spec.working_directory).message());
  }
  const std::vector<char*> arguments = env::PointersTo(spec.command);
  std::vector<char*> variables = env::PointersTo(spec.environment);
  environ = variables.data();
  const sock_fprog program{
      .len = static_cast<uint16_t>(filter.size() / sizeof(sock_filter)),
      .filter =
          reinterpret_cast<sock_filter*>(const_cast<char*>(filter.data()))};
  if (prctl(PR_SET_TSC, PR_TSC_SIGSEGV) != 0 ||
      prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
              SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) != 0) {
    ExitWithMessage(SandboxError("install the seccomp filter").message());
  }
  execvp(arguments[0], arguments.data());
  const absl::Status error = SandboxError("run " + spec.command[0]);
  const bool lacks_interpreter =
      errno == ENOENT && access(arguments[0], F_OK) == 0;
  ExitWithMessage(absl::StrCat(
      error.message(), lacks_interpreter ? "; its interpreter is missing, or "
                                           "the script has Windows line endings"
                                         : ""));
}

[[noreturn]] void RunGuestInit(const GuestSpec& spec, const std::string& filter,
                               uid_t user, gid_t group) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  close_range(kListenerFd, ~0u, 0);
  umask(022);
  absl::Status status = OpenTracerListener();
  if (status.ok()) status = MapGuestUser(user, group);
  if (status.ok()) status = ConfigureGuestNetwork(spec);
  if (status.ok()) status = EnterGuestRoot(spec);
  if (status.ok() && ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) != 0) {
    status = SandboxError("use ptrace");
  }
  if (!status.ok()) ExitWithMessage(status.message());
  close(STDIN_FILENO);
  JACO_CHECK(open("/dev/null", O_RDONLY) == STDIN_FILENO);
  // The kernel then reaps orphans without this process running.
  signal(SIGCHLD, SIG_IGN);
  kill(getpid(), SIGSTOP);
  if (syscall(SYS_fork) == 0) RunGuestProgram(spec, filter);
  // The tracer stops this program before its first instruction. The exec only
  // releases the copy of the simulator's memory.
  execl("/bin/sh", "init", nullptr);
  _exit(kCannotRunExitCode);
}

struct stat StatusAt(int directory, const char* path) {
  struct stat status {};
  JACO_CHECK(fstatat(directory, path, &status, AT_EMPTY_PATH) == 0);
  return status;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Sandbox>> Sandbox::Create(
    const GuestSpec& spec, const std::string& filter) {
  std::unique_ptr<Sandbox> sandbox(new Sandbox);
  env::Descriptor writers[2];
  for (int i = 0; i < 2; ++i) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return SandboxError("create a pipe");
    const struct stat pipe = StatusAt(ends[0], "");
    sandbox->outputs_[i] = {env::Descriptor(ends[0]), pipe.st_ino};
    sandbox->pipe_device_ = pipe.st_dev;
    writers[i] = env::Descriptor(ends[1]);
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
  }
  const uid_t user = geteuid();
  const gid_t group = getegid();
  const auto pid = static_cast<pid_t>(
      syscall(SYS_clone,
              CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET |
                  CLONE_NEWUTS | CLONE_NEWIPC | SIGCHLD,
              nullptr, nullptr, nullptr, nullptr));
  if (pid < 0) return SandboxError("create a user namespace");
  if (pid == 0) {
    dup2(writers[0].get(), STDOUT_FILENO);
    dup2(writers[1].get(), STDERR_FILENO);
    RunGuestInit(spec, filter, user, group);
  }
  const absl::Status attached = sandbox->Attach(pid);
  if (!attached.ok()) return attached;
  return sandbox;
}

absl::Status Sandbox::Attach(pid_t pid) {
  if (init_.emplace(pid, pid).Wait().IsFinal()) {
    const std::string message = env::ReadRest(outputs_[1].reader.get(), 4096);
    return absl::UnavailableError(message.substr(0, message.find('\n')));
  }
  ptrace(PTRACE_SETOPTIONS, pid, nullptr, TraceeOptions());
  root_ = env::Descriptor(open(absl::StrCat("/proc/", pid, "/root").c_str(),
                               O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!root_.ok()) return SandboxError("open the node's root in /proc");
  listener_ = BorrowDescriptor(OpenPidFd(pid).get(), kListenerFd);
  if (!listener_.ok()) return SandboxError("use pidfd_getfd");
  root_device_ = StatusAt(root(), "").st_dev;
  data_device_ = StatusAt(root(), kGuestDataDirectory + 1).st_dev;
  proc_device_ = StatusAt(root(), kGuestRealProc + 1).st_dev;
  return absl::OkStatus();
}

Sandbox::~Sandbox() {
  if (!init_.has_value()) return;
  if (init_->stop().reason != TraceeStop::Reason::kGone) {
    kill(init_->tid(), SIGKILL);
  }
  init_->Reap();
}

pid_t Sandbox::StartProgram() {
  const TraceeStop forked = init_->Resume();
  JACO_CHECK_MSG(forked.reason == TraceeStop::Reason::kClone,
                 "the host has no process left for a node");
  JACO_CHECK(init_->Resume().reason == TraceeStop::Reason::kExec);
  return forked.value;
}

int Sandbox::OutputStreamOf(ino_t inode) const {
  if (inode == outputs_[0].inode) return STDOUT_FILENO;
  return inode == outputs_[1].inode ? STDERR_FILENO : 0;
}

env::Descriptor Sandbox::ConnectToTracer(int socket) const {
  JACO_CHECK(connect(socket,
                     reinterpret_cast<const sockaddr*>(&kListenerAddress),
                     sizeof(kListenerAddress)) == 0);
  env::Descriptor other(
      accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  JACO_CHECK_MSG(other.ok(), "accept: ", env::ErrnoText(errno));
  return other;
}

env::Descriptor OpenPidFd(pid_t pid) {
  return env::Descriptor(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
}

env::Descriptor BorrowDescriptor(int pidfd, int fd) {
  return env::Descriptor(
      static_cast<int>(syscall(SYS_pidfd_getfd, pidfd, fd, 0)));
}

}  // namespace jaco::sim
