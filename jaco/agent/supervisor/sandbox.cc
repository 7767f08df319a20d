#include "jaco/agent/supervisor/sandbox.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <cerrno>
#include <csignal>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/container/joined_namespaces.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/container/task_root.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/supervisor/container_copy.h"
#include "jaco/agent/supervisor/exec_helper.h"
#include "jaco/agent/supervisor/port_forward.h"
#include "jaco/agent/supervisor/task_script.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kMemoryEventsBytesMax = 1024;
constexpr int kSweepsMax = 100;
constexpr useconds_t kSweepPauseMicroseconds = 2000;
constexpr char kAttachedVariable[] = "JACO_ATTACHED=1";
constexpr char kGuardName[] = "jaco-guard";

void AwaitSupervisorExit(int supervisor) {
  env::KeepOnly({supervisor});
  pollfd end = {supervisor, POLLIN};
  while (poll(&end, 1, -1) <= 0) continue;
}

// Runs the guard. Its name differs, so that it survives `pkill jaco-task`.
[[noreturn]] void RunGuard(int supervisor, uint64_t brand) {
  prctl(PR_SET_NAME, kGuardName);
  setsid();
  AwaitSupervisorExit(supervisor);
  for (int i = 0; i < kSweepsMax && !CleanUpLeftovers(brand); ++i) {
    usleep(kSweepPauseMicroseconds);
  }
  _exit(0);
}

bool NeedsKeeper(const Isolation& isolation) {
  return !isolation.host_pid && !RunsUnderTini(isolation) &&
         (!isolation.docker ||
          (isolation.docker->init() && isolation.docker->pid_task().empty()));
}

// Returns a pipe that has no writer.
env::Descriptor OpenEmptyInput() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return {};
  close(ends[1]);
  return env::Descriptor(ends[0]);
}

// Returns an input that stays open and never has data.
env::Descriptor OpenIdleInput() {
  const env::Descriptor reader = OpenEmptyInput();
  return env::Descriptor(
      open(SharedPathOf(reader).c_str(), O_RDWR | O_CLOEXEC));
}

// Runs the keeper, the init process of the task's PID namespace. The task
// cannot inspect the keeper, which is not dumpable, and cannot signal an init
// process.
[[noreturn]] void Keep(int supervisor) {
  prctl(PR_SET_DUMPABLE, 0);
  signal(SIGCHLD, SIG_IGN);
  AwaitSupervisorExit(supervisor);
  _exit(0);
}

// Returns an empty command for a HEALTHCHECK that the image lacks.
absl::StatusOr<std::vector<std::string>> ScriptCommandWithin(
    const LaunchSpec& launch_spec, const ProcessSpec& script) {
  if (script.command != kImageCheckCommand)
    return CommandWithin(launch_spec, script);
  const auto image =
      ParseImageConfig(ReadOrEmpty(BundlePath(launch_spec) + "/image.json"));
  if (!image.ok()) return image.status();
  return image->health_check;
}

// Returns the entrypoint and the arguments in runc's configuration, or nothing
// if that is unreadable.
std::vector<std::string> ConfiguredCommand(const env::Descriptor& file) {
  constexpr size_t kBytesMax = 32 << 20;
  const env::Descriptor reader(
      open(SharedPathOf(file).c_str(), O_RDONLY | O_CLOEXEC));
  boost::json::error_code error;
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  const boost::json::value config = boost::json::parse(
      env::ReadRest(reader.get(), kBytesMax), error, {}, options);
  std::vector<std::string> words;
  if (error) return words;
  for (const auto& word : config.at("process").at("args").as_array())
    words.emplace_back(word.as_string().c_str());
  return words;
}

}  // namespace

bool Sandbox::is_attached() const {
  return launch_spec_.spec.isolation->docker &&
         absl::c_linear_search(launch_spec_.spec.env, kAttachedVariable);
}

bool Sandbox::has_terminal() const {
  const auto& docker = launch_spec_.spec.isolation->docker;
  return docker && docker->tty();
}

absl::Status Sandbox::Begin() {
  if (geteuid() != 0) {
    return absl::PermissionDeniedError("the agent does not run as root");
  }
  if (brand_ == 0) {
    return absl::FailedPreconditionError(
        "the agent has a hard limit of file locks");
  }
  const env::Descriptor self(
      static_cast<int>(syscall(SYS_pidfd_open, getpid(), 0)));
  if (self.ok()) config_ = env::Descriptor(memfd_create("config", MFD_CLOEXEC));
  if (!config_.ok()) return env::ErrnoStatus("set up", "its sandbox", errno);
  config_path_ = SharedPathOf(config_);
  if (!NeedsKeeper(*launch_spec_.spec.isolation)) {
    const pid_t guard = fork();
    if (guard == 0) RunGuard(self.get(), brand_);
    return guard > 0 ? absl::OkStatus()
                     : env::ErrnoStatus("fork", "its guard", errno);
  }
  keeper_ = static_cast<pid_t>(
      syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0, 0, 0, 0));
  if (keeper_ == 0) Keep(self.get());
  if (keeper_ > 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("cannot create a PID namespace: ", env::ErrnoText(errno)));
}

// This process is a subreaper, so a task that exits immediately remains its
// child until the supervisor knows the task's pid and can attribute the exit.
void Sandbox::Build(const TaskLaunch& launch) const {
  TakeBrand(brand_);
  setpgid(0, 0);
  umask(022);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != launch.supervisor) _exit(1);
  env::KeepOnly({launch.out, launch.err, launch.report});
  const absl::StatusOr<pid_t> task = RunTask(launch);
  if (task.ok()) {
    SendTaskMessage(launch.report, kTaskWord, absl::StrCat(*task));
  } else {
    SendTaskMessage(
        launch.report,
        absl::IsUnavailable(task.status()) ? kNoImageWord : kEndWord,
        task.status().message());
  }
  _exit(0);
}

absl::StatusOr<pid_t> Sandbox::RunTask(const TaskLaunch& launch) const {
  LaunchSpec joining = launch_spec_;
  JoinedNamespaces namespaces;
  if (absl::Status status = namespaces.Open(joining); !status.ok())
    return status;
  const auto image = MakeBundle(joining, brand_, keeper_, config_path_);
  if (!image.ok()) return image.status();
  SendTaskMessage(launch.report, kStopSignalWord, image->stop_signal);
  const auto& docker = launch_spec_.spec.isolation->docker;
  const env::Descriptor input =
      docker && docker->interactive() ? OpenIdleInput() : env::Descriptor();
  std::vector<int> streams = {input.get(), launch.out, launch.err};
  if (has_terminal()) streams.assign(streams.size(), launch.out);
  return RunDetached(BundlePath(launch_spec_), is_attached() ? "create" : "run",
                     {}, streams);
}

void Sandbox::OnRunning() {
  has_run_ = true;
  cgroups_ = CgroupsOf(brand_);
  for (const std::string& cgroup : cgroups_) {
    for (const char* name : {"/memory.events", "/memory.oom_control"}) {
      const std::string path = cgroup + name;
      if (access(path.c_str(), F_OK) == 0) memory_events_ = path;
    }
  }
}

bool Sandbox::HasRunOutOfMemory() const {
  const std::string events =
      env::ReadAt(AT_FDCWD, memory_events_, kMemoryEventsBytesMax).value_or("");
  return absl::StrContains(events, "\noom_kill ") &&
         !absl::StrContains(events, "\noom_kill 0");
}

// A script's orphans are reparented to the namespace's init process, so the
// script gets its own brand (see task_remains.h) to identify them.
void Sandbox::ForkScriptWithin(int channel) const {
  const uint64_t brand = NewBrand();
  const auto start = [&](const ProcessSpec& script,
                         int out) -> absl::StatusOr<pid_t> {
    const auto command = ScriptCommandWithin(launch_spec_, script);
    if (!command.ok()) return command.status();
    if (command->empty()) return 0;
    TakeBrand(brand);
    // Hide from the host the mount that runc makes of its own binary. Otherwise
    // systemd would log a line to the journal for every script check.
    EnterMountNamespace().IgnoreError();
    // Unlike `runc run`, `runc exec` would pass on the host's /dev/null, whose
    // owner and mode the container's root could then change.
    const env::Descriptor input = OpenEmptyInput();
    if (!input.ok()) return env::ErrnoStatus("make", "its input", errno);
    return RunDetached(BundlePath(launch_spec_), "exec", *command,
                       {input.get(), out, out});
  };
  ForkScript(channel, {start, [&] { Sweep(brand); }});
}

pid_t Sandbox::ForkOwnCommand(int channel, pid_t task) const {
  if (const pid_t child = fork(); child != 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const std::vector<std::string> words = ConfiguredCommand(config_);
  if (!words.empty()) ForkExecWithin(channel, task, words);
  env::KeepOnly({});
  wait(nullptr);
  _exit(0);
}

void Sandbox::ForkExecWithin(int channel, pid_t task,
                             const std::vector<std::string>& words) const {
  const uint64_t brand = NewBrand();
  const auto start = [&](ExecCommand command) {
    if (!words.empty()) command.words = words;
    if (!command.ports.empty())
      return StartPortForward(launch_spec_, command.ports);
    TakeBrand(brand);
    umask(022);
    if (!command.copy.empty())
      return StartContainerCopy(launch_spec_, task, command);
    EnterMountNamespace().IgnoreError();
    return StartExecInSandbox(launch_spec_, task, command);
  };
  ForkExec(channel, {start, [&] { Sweep(brand); }});
}

void Sandbox::Sweep(uint64_t brand) const {
  for (int i = 0; i < kSweepsMax && !cgroups_.empty() &&
                  KillBrandedIn(cgroups_.front(), brand);
       ++i) {
    usleep(kSweepPauseMicroseconds);
  }
}

void Sandbox::End() const {
  RemoveCgroups(brand_);
  if (has_run_ || launch_spec_.spec.isolation->image.empty()) return;
  TaskRoot(launch_spec_, BundlePath(launch_spec_)).CleanUp();
}

}  // namespace jaco::agent
