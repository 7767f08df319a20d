#include "jaco/agent/supervisor/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/container/task_hooks.h"
#include "jaco/agent/container/user_namespace.h"
#include "jaco/agent/host/signal_names.h"
#include "jaco/agent/supervisor/exec_helper.h"
#include "jaco/agent/supervisor/log_pump.h"
#include "jaco/agent/supervisor/oom_watch.h"
#include "jaco/agent/supervisor/port_forward.h"
#include "jaco/agent/supervisor/sandbox.h"
#include "jaco/agent/supervisor/shutdown_order.h"
#include "jaco/agent/supervisor/task_home.h"
#include "jaco/agent/supervisor/task_script.h"
#include "jaco/agent/supervisor/volume_helper.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

using Kind = ProcessEnd::Kind;

constexpr size_t kOrderBytesMax = 32 << 20;
// The maximum number of agent connections. Beyond it, the oldest is dropped.
constexpr size_t kAgentsMax = 4;
// The time that a task has to exit after its directory is deleted.
constexpr Duration kDirectoryDeletedTimeout = Milliseconds(500);
constexpr Duration kStopTimeoutMax = Seconds(86'400);
// The pause between rounds of SIGKILL doubles from the minimum to the maximum.
constexpr Duration kKillAgainMin = Milliseconds(10);
constexpr Duration kKillAgainMax = Seconds(2);
// How long an attached container waits for its session, and how long it stays
// after that session, while the agent passes on the last output.
constexpr Duration kAttachTimeout = Seconds(60);
constexpr Duration kDetachDelay = Seconds(5);

// Opens the reading and the writing end of a pipe or a terminal.
bool OpenOutputStream(bool is_terminal, int ends[2]) {
  if (!is_terminal) return pipe2(ends, O_CLOEXEC) == 0;
  return openpty(&ends[0], &ends[1], nullptr, nullptr, nullptr) == 0;
}

class Supervisor {
 public:
  explicit Supervisor(LaunchSpec launch_spec)
      : launch_spec_(std::move(launch_spec)), lease_(launch_spec_.spec.lease) {}

  void Run() {
    if (const absl::Status started = Start(); !started.ok()) {
      end_ = {.kind = Kind::kNoStart,
              .message = std::string(started.message())};
    }
    while (task_ != 0) Step();
    EndDescendants();
    if (sandbox_) sandbox_->End();
    hook_output_ = env::Descriptor();
    pump_.reset();
    end_.time = clock_.WallNow();
    if (record_.ok()) EndRecord(record_.get(), end_);
    Accept();
    Tell(kEndWord, EncodeEnd(end_));
  }

 private:
  absl::Status Start() {
    auto record = BeginRecord(kControlFd, launch_spec_.id.attempt, brand_);
    if (!record.ok()) return record.status();
    record_ = *std::move(record);
    if (launch_spec_.spec.isolation) sandbox_.emplace(launch_spec_, brand_);
    auto home = MakeTaskHome(launch_spec_);
    if (!home.ok()) return home.status();
    home_ = *std::move(home);
    Accept();
    if (!home_.warning.empty()) Tell(kNoteWord, home_.warning);
    absl::Status status = HearSignals();
    if (status.ok() && sandbox_) status = sandbox_->Begin();
    if (!status.ok()) return status;
    // Do not start the task if its agent has already stopped it.
    HearAgents();
    CheckTimes();
    return stopping_ ? absl::OkStatus() : Fork();
  }

  absl::Status HearSignals() {
    sigset_t signals;
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, nullptr);
    signals_ =
        env::Descriptor(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
    timer_ = env::Descriptor(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
    if (signals_.ok() && timer_.ok() && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0) {
      return absl::OkStatus();
    }
    return env::ErrnoStatus("set up", "its supervisor", errno);
  }

  absl::Status Fork() {
    int out[2], err[2], report[2];
    if (!OpenOutputStream(sandbox_ && sandbox_->has_terminal(), out) ||
        pipe2(err, O_CLOEXEC) != 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, report) != 0) {
      return env::ErrnoStatus("make", "its pipes", errno);
    }
    const env::Descriptor theirs[] = {env::Descriptor(out[1]),
                                      env::Descriptor(err[1]),
                                      env::Descriptor(report[1])};
    const uint32_t first =
        docker() != nullptr && docker()->user_namespace() ? kMappedIdsFirst : 0;
    for (const int fd : {out[0], err[0]}) {
      fcntl(fd, F_SETFL, O_NONBLOCK);
      // Give the pipe to the task's user, because only the owner of a pipe can
      // open it as /dev/stdout.
      std::ignore = fchown(fd, first + home_.user.uid, first + home_.user.gid);
    }
    const TaskLaunch launch = {getpid(), brand_, out[1], err[1], report[1]};
    const pid_t pid = fork();
    if (pid < 0) return env::ErrnoStatus("fork", "the task", errno);
    if (pid == 0 && sandbox_) sandbox_->Build(launch);
    if (pid == 0) BecomeTask(launch_spec_, home_.user, launch);
    task_ = pid;
    building_ = sandbox_.has_value();
    launch_spec_.spec.files.clear();
    report_ = env::Descriptor(report[0]);
    if (docker() != nullptr)
      hook_output_ = env::Descriptor(fcntl(err[1], F_DUPFD_CLOEXEC, 0));
    pump_.emplace(launch_spec_,
                  std::array{env::Descriptor(out[0]), env::Descriptor(err[0])});
    return absl::OkStatus();
  }

  void Step() {
    Wait(std::min({signal_at_, kill_at_, lease_, oom_.next_look(),
                   shutdown_.next_poll()}));
    HearAgents();
    HearLaunch();
    TakeSignals();
    Reap();
    CheckTimes();
  }

  void Wait(Instant until) {
    constexpr int64_t kSecond = Seconds(1).nanoseconds();
    itimerspec time = {};
    if (until != Instant::Never()) {
      const int64_t at = std::max<int64_t>(1, until.nanoseconds());
      time.it_value = {.tv_sec = at / kSecond, .tv_nsec = at % kSecond};
    }
    timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &time, nullptr);
    std::vector<pollfd> entries = {oom_.Entry(),
                                   {timer_.get(), POLLIN},
                                   {signals_.get(), POLLIN},
                                   {report_.get(), POLLIN},
                                   {kListenerFd, POLLIN}};
    for (const env::Descriptor& agent : agents_) {
      entries.push_back({agent.get(), POLLIN});
    }
    poll(entries.data(), entries.size(), -1);
    if (entries[0].revents != 0) oom_.OnNotified(clock_.Now());
  }

  void Accept() {
    while (true) {
      env::Descriptor agent(
          accept4(kListenerFd, nullptr, nullptr, SOCK_CLOEXEC));
      if (!agent.ok()) return;
      if (running_) {
        SendTaskMessage(agent.get(), kRunningWord, "", home_.secrets.get());
        if (home_.api.ok())
          SendTaskMessage(agent.get(), kApiWord, "", home_.api.get());
      }
      if (agents_.size() == kAgentsMax) agents_.erase(agents_.begin());
      agents_.push_back(std::move(agent));
    }
  }

  void Tell(absl::string_view word, absl::string_view rest, int file = -1) {
    for (const env::Descriptor& agent : agents_) {
      SendTaskMessage(agent.get(), word, rest, file);
    }
  }

  void HearAgents() {
    Accept();
    std::erase_if(agents_, [this](const env::Descriptor& agent) {
      while (const auto message = ReceiveTaskMessage(agent.get())) {
        if (message->closed) return true;
        Obey(*message);
      }
      return false;
    });
  }

  void Obey(const TaskMessage& message) {
    const std::pair<std::string, std::string> rest =
        absl::StrSplit(message.rest, absl::MaxSplits(' ', 1));
    int64_t number = 0;
    if (message.word == kSignalWord) {
      Signal(SignalNumber(rest.first));
    } else if (message.word == kScriptWord && running_ && task_ != 0) {
      StartScript(message.file.get());
    } else if (message.word == kExecWord && running_ && task_ != 0) {
      StartExec(message.file.get());
    } else if (message.word == kLeaseWord &&
               absl::SimpleAtoi(rest.first, &number)) {
      lease_ = Instant::FromNanoseconds(number);
    } else if (message.word == kAfterWord &&
               absl::SimpleAtoi(rest.first, &number)) {
      shutdown_.WaitFor(ControlPath(launch_spec_.root,
                                    launch_spec_.id.allocation, rest.second),
                        Nanoseconds(number));
    } else if (message.word == kStopWord && !told_to_stop_ &&
               absl::SimpleAtoi(rest.second, &number)) {
      told_to_stop_ = true;
      Stop({.kind = Kind::kStopped}, {rest.first, Nanoseconds(number)});
    }
  }

  void StartScript(int channel) {
    if (sandbox_) return sandbox_->ForkScriptWithin(channel);
    ForkScript(channel, {[this](const ProcessSpec& script, int out) {
                           return StartLikeTask(launch_spec_, home_.user,
                                                brand_, script, {-1, out, out});
                         },
                         [] {}});
  }

  void StartExec(int channel) {
    if (is_attached() && !std::exchange(has_attached_, true)) {
      session_ = sandbox_->ForkOwnCommand(channel, task_);
      if (session_ > 0 && !stopping_) kill_at_ = Instant::Never();
      return;
    }
    if (sandbox_) return sandbox_->ForkExecWithin(channel, task_);
    const auto start = [this](const ExecCommand& command) {
      return command.ports.empty()
                 ? StartExecOnHost(launch_spec_, home_.user, brand_, command)
                 : StartPortForward(launch_spec_, command.ports);
    };
    ForkExec(channel, {start, [] {}});
  }

  void HearLaunch() {
    while (report_.ok()) {
      const auto message = ReceiveTaskMessage(report_.get());
      if (!message) return;
      if (message->closed) return OnLaunched();
      if (message->word == kNoteWord) Tell(kNoteWord, message->rest);
      if (message->word == kEndWord) {
        end_ = {.kind = Kind::kNoStart, .message = message->rest};
      } else if (message->word == kNoImageWord && !stopping_) {
        end_ = {.kind = Kind::kNoImage, .message = message->rest};
      } else if (message->word == kStopSignalWord &&
                 SignalNumber(message->rest) != 0) {
        stop_signal_ = SignalNumber(message->rest);
      } else if (message->word == kTaskWord && !stopping_) {
        building_ = !absl::SimpleAtoi(message->rest, &task_);
      }
    }
  }

  void OnLaunched() {
    report_ = env::Descriptor();
    if (end_.kind == Kind::kNoStart || building_) return;
    if (docker() == nullptr || docker()->post_start().empty()) {
      ReportRunning();
    } else if (!stopping_) {
      StartHooks(docker()->post_start());
    }
    if (!sandbox_) return;
    sandbox_->OnRunning();
    // As in Docker, a container survives the OOM kill of a child process.
    if (!launch_spec_.spec.isolation->docker)
      oom_.Start(sandbox_->memory_events(), clock_.Now());
  }

  void ReportRunning() {
    running_ = true;
    if (is_attached()) KillWithin(kAttachTimeout);
    Tell(kRunningWord, "", home_.secrets.get());
    if (home_.api.ok()) Tell(kApiWord, "", home_.api.get());
  }

  bool is_attached() const { return sandbox_ && sandbox_->is_attached(); }

  void KillWithin(Duration time) {
    kill_at_ = std::min(kill_at_, clock_.Now() + time);
  }

  const DockerOptions* docker() const {
    const auto& isolation = launch_spec_.spec.isolation;
    return isolation && isolation->docker ? &*isolation->docker : nullptr;
  }

  void StartHooks(const TaskHooks& hooks) {
    if (task_ == 0) return;
    hooks_ = ForkHooks(
        launch_spec_,
        {.supervisor = getpid(), .brand = brand_, .err = hook_output_.get()},
        task_, hooks);
    if (hooks_ < 0) OnHooksEnded(/*succeeded=*/false);
  }

  void OnHooksEnded(bool succeeded) {
    hooks_ = 0;
    if (task_ == 0) return;
    if (stopping_) return SendStopSignal();
    if (succeeded) return ReportRunning();
    end_.message = "a post_start hook failed; see the task's stderr";
    Signal(SIGKILL);
  }

  // Also skips the hooks that have not started yet.
  void SendStopSignal() {
    signal_at_ = Instant::Never();
    if (hooks_ > 0) kill(std::exchange(hooks_, 0), SIGKILL);
    Signal(stop_signal_);
    Signal(SIGCONT);
  }

  void TakeSignals() {
    signalfd_siginfo info = {};
    while (read(signals_.get(), &info, sizeof(info)) == sizeof(info)) {
      if (task_ == 0) continue;
      if (info.ssi_signo == SIGTERM) {
        shutdown_.Begin(clock_.Now());
      } else if (info.ssi_signo == kDirectoryDeletedSignal &&
                 static_cast<pid_t>(info.ssi_pid) == getpid()) {
        Stop({.kind = Kind::kVanished, .message = "its directory was deleted"},
             {launch_spec_.spec.stop.signal, kDirectoryDeletedTimeout});
      }
    }
    if (task_ == 0 || !shutdown_.TakeTurn(clock_.Now())) return;
    Stop({.kind = Kind::kVanished, .message = "its supervisor was told to end"},
         launch_spec_.spec.stop);
  }

  void Signal(int number) const {
    if (task_ != 0 && number != 0 && !building_) kill(task_, number);
  }

  // Starts stopping the task. If called repeatedly, the first reason and the
  // earliest kill deadline apply.
  void Stop(ProcessEnd reason, const StopPolicy& policy) {
    if (has_exited_) return;
    kill_at_ = std::min(
        kill_at_, clock_.Now() + std::min(policy.timeout, kStopTimeoutMax));
    if (std::exchange(stopping_, true)) return;
    if (end_.kind != Kind::kNoStart) end_ = WithoutRun(std::move(reason));
    if (building_ && task_ != 0) kill(task_, SIGKILL);
    if (!policy.signal.empty()) stop_signal_ = SignalNumber(policy.signal);
    if (!running_ || docker() == nullptr || docker()->pre_stop().empty())
      return SendStopSignal();
    signal_at_ = clock_.Now() + (kill_at_ - clock_.Now()) / 2;
    StartHooks(docker()->pre_stop());
  }

  void CheckTimes() {
    if (const Instant now = clock_.Now(); now >= lease_) {
      // The stop timeout runs from the lease's expiry, even if the host was
      // suspended.
      StopPolicy policy = launch_spec_.spec.stop;
      policy.timeout = policy.timeout - (now - lease_);
      lease_ = Instant::Never();
      Stop({.kind = Kind::kLeaseOver}, policy);
    }
    if (clock_.Now() >= signal_at_) SendStopSignal();
    if (clock_.Now() >= kill_at_) {
      kill_at_ = Instant::Never();
      Signal(SIGKILL);
    }
    // The OOM killer kills only one process, so kill the rest of the task too.
    if (oom_.TakeLook(clock_.Now()) && sandbox_->HasRunOutOfMemory())
      Signal(SIGKILL);
  }

  // Reaps exited children. Returns false if no child is left.
  bool Reap() {
    while (true) {
      siginfo_t child = {};
      if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return false;
      }
      if (child.si_pid == 0) return true;
      HearLaunch();
      if (child.si_pid == task_) OnExit(child);
      if (child.si_pid == hooks_) OnHooksEnded(child.si_status == 0);
      if (child.si_pid == session_) KillWithin(kDetachDelay);
      waitpid(child.si_pid, nullptr, 0);
    }
  }

  // Handles the task's exit. The task is still a zombie, so its process group
  // ID cannot have been reused.
  void OnExit(const siginfo_t& child) {
    kill(-task_, SIGKILL);
    task_ = 0;
    if (building_ && end_.kind == Kind::kExited) {
      end_ = {.kind = Kind::kNoStart, .message = "its launch was killed"};
    }
    if (end_.kind == Kind::kNoStart || building_) return;
    // The client has got the exit code of the command.
    if (is_attached() && running_) return;
    has_exited_ = true;
    end_.signal = child.si_code == CLD_EXITED ? 0 : child.si_status;
    end_.exit_code = end_.signal == 0 ? child.si_status : 128 + end_.signal;
    end_.oom_killed =
        end_.exit_code != 0 && sandbox_ && sandbox_->HasRunOutOfMemory();
  }

  // Kills all descendants. Orphans are reparented to this process one
  // generation at a time, so this takes several rounds.
  void EndDescendants() {
    for (Duration pause = kKillAgainMin; Reap();
         pause = std::min(pause * 2, kKillAgainMax)) {
      KillBranded(brand_);
      KillChildren();
      Wait(clock_.Now() + pause);
      TakeSignals();
      HearAgents();
    }
  }

  LaunchSpec launch_spec_;
  TaskHome home_;
  const env::PosixClock clock_;
  const uint64_t brand_ = NewBrand();
  env::Descriptor record_, signals_, timer_;
  env::Descriptor report_;     // See TaskLaunch.
  int stop_signal_ = SIGTERM;  // For a StopPolicy without a signal.
  std::vector<env::Descriptor> agents_;
  std::optional<Sandbox> sandbox_;
  std::optional<LogPump> pump_;
  pid_t task_ = 0;     // 0 if the task is not running.
  pid_t hooks_ = 0;    // The process of ForkHooks, or 0.
  pid_t session_ = 0;  // The process of Sandbox::ForkOwnCommand.
  bool has_attached_ = false;
  env::Descriptor hook_output_;
  // True while task_ is the process that runs Sandbox::Build.
  bool building_ = false;
  bool running_ = false;
  bool has_exited_ = false;  // True once end_ has the task's own exit code.
  bool stopping_ = false;
  bool told_to_stop_ = false;
  Instant lease_;
  Instant signal_at_ = Instant::Never();  // The deadline of pre_stop.
  Instant kill_at_ = Instant::Never();
  OomWatch oom_;
  ShutdownOrder shutdown_;
  ProcessEnd end_;
};

}  // namespace

void SuperviseIfAsked(int argc, char** argv) {
  ServeVolumeIfAsked(argc, argv);
  if (argc < 2 || argv[1] != kSupervisorArgument) return;
  prctl(PR_SET_NAME, kSupervisorName);
  umask(0);
  auto launch_spec =
      DecodeLaunchSpec(env::ReadRest(STDIN_FILENO, kOrderBytesMax));
  // Standard output is /dev/null. Make it the task's standard input too.
  if (!launch_spec || dup2(STDOUT_FILENO, STDIN_FILENO) < 0 ||
      fcntl(kControlFd, F_SETFD, FD_CLOEXEC) != 0 ||
      fcntl(kListenerFd, F_SETFD, FD_CLOEXEC) != 0) {
    _exit(1);
  }
  Supervisor(*std::move(launch_spec)).Run();
  _exit(0);
}

}  // namespace jaco::agent
