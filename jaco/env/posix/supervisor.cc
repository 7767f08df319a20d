#include "jaco/env/posix/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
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
#include <cstring>
#include <optional>
#include <string>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/task_inputs.h"
#include "jaco/env/posix/task_launch.h"
#include "jaco/env/posix/task_logs.h"
#include "jaco/env/posix/task_protocol.h"
#include "jaco/env/posix/task_remains.h"
#include "jaco/env/posix/task_script.h"

namespace jaco::env {
namespace {

using Kind = ProcessEnd::Kind;

constexpr size_t kOrderBytesMax = 32 << 20;
constexpr size_t kAgentsMax = 4;  // connections; the oldest goes
constexpr Duration kDirectoryLook = Seconds(1);
// A task whose directory is gone has so long to end.
constexpr Duration kHomelessTimeout = Milliseconds(500);
constexpr Duration kStopTimeoutMax = Seconds(86'400);
// The pause between two rounds of SIGKILL doubles from the first to the second.
constexpr Duration kKillAgainMin = Milliseconds(10);
constexpr Duration kKillAgainMax = Seconds(2);
// The pump tells the main thread by this signal that a directory is gone.
constexpr int kHomelessSignal = SIGUSR1;
// A pipe holds no more than so many reads when its writers are dead.
constexpr int kLastReadsMax = 256;

// The result is 0 for an unknown name.
int SignalNumber(absl::string_view name) {
  for (int number = 1; number < NSIG; ++number) {
    const char* const known = sigabbrev_np(number);
    if (known != nullptr && name == absl::StrCat("SIG", known)) return number;
  }
  return 0;
}

// Carries the task's output into its files and watches its directories, on a
// thread of its own: a disk that hangs does not keep a lease from ending.
class Pump {
 public:
  Pump(const TaskOrder& order, std::array<Descriptor, 2> pipes)
      : order_(order),
        allocation_(AllocationPath(order.root, order.id.allocation)),
        control_(ControlPath(order.root, order.id.allocation, order.id.task)),
        pipes_(std::move(pipes)),
        thread_([this] { Run(); }) {}

  // Waits until all output is in the files.
  ~Pump() {
    eventfd_write(finish_.get(), 1);
    thread_.join();
  }

 private:
  void Run() {
    OpenWriters();
    Instant look = clock_.Now();
    while (Wait()) {
      for (const size_t stream : {0, 1}) Carry(stream);
      if (clock_.Now() < look) continue;
      look = clock_.Now() + kDirectoryLook / 2;
      if (IsHomeless()) kill(getpid(), kHomelessSignal);
    }
    for (const size_t stream : {0, 1}) {
      for (int i = 0; i < kLastReadsMax && Carry(stream);) ++i;
    }
  }

  void OpenWriters() {
    const ProcessSpec& spec = order_.spec;
    if (spec.log_files == 0 || spec.log_file_bytes == 0) return;
    for (const size_t stream : {0, 1}) {
      writers_[stream].emplace(
          LogPlace{allocation_, control_, order_.id.task, stream == 1},
          spec.log_files, spec.log_file_bytes);
    }
  }

  // The result is false when it is time to finish.
  bool Wait() {
    pollfd entries[] = {{finish_.get(), POLLIN},
                        {pipes_[0].get(), POLLIN},
                        {pipes_[1].get(), POLLIN}};
    poll(entries, 3, static_cast<int>(kDirectoryLook.milliseconds()));
    return entries[0].revents == 0;
  }

  // Whether there was output.
  bool Carry(size_t stream) {
    char bytes[64 << 10];
    const ssize_t size = read(pipes_[stream].get(), bytes, sizeof(bytes));
    if (size == 0) pipes_[stream] = Descriptor();
    if (size > 0 && writers_[stream]) {
      writers_[stream]->Append({bytes, static_cast<size_t>(size)});
    }
    return size > 0;
  }

  // A new control directory of the same name is not this supervisor's.
  bool IsHomeless() const {
    struct stat named = {};
    struct stat own = {};
    if (stat(allocation_.c_str(), &named) != 0 ||
        stat(control_.c_str(), &named) != 0) {
      return errno == ENOENT;
    }
    return fstat(kControlFd, &own) == 0 && own.st_ino != named.st_ino;
  }

  const TaskOrder& order_;
  const std::string allocation_, control_;
  const PosixClock clock_;
  std::array<Descriptor, 2> pipes_;
  std::array<std::optional<LogWriter>, 2> writers_;
  const Descriptor finish_{eventfd(0, EFD_CLOEXEC)};
  std::thread thread_;
};

class Supervisor {
 public:
  explicit Supervisor(TaskOrder order)
      : order_(std::move(order)), lease_(order_.spec.lease) {}

  void Run() {
    if (const absl::Status started = Start(); !started.ok()) {
      end_ = {.kind = Kind::kNoStart,
              .message = std::string(started.message())};
    }
    while (task_ != 0) Step();
    EndDescendants();
    pump_.reset();
    end_.time = clock_.WallNow();
    if (record_.ok()) EndRecord(record_.get(), end_);
    Accept();
    Tell(kEndWord, EncodeEnd(end_));
  }

 private:
  absl::Status Start() {
    auto record = BeginRecord(kControlFd, order_.id.attempt, brand_);
    if (!record.ok()) return record.status();
    record_ = *std::move(record);
    const auto user = FindTaskUser(order_.spec.user);
    if (!user.ok()) return user.status();
    user_ = *user;
    absl::Status status = MakeTaskDirectories(order_, user_);
    if (status.ok()) {
      status =
          WriteTaskFiles(AllocationPath(order_.root, order_.id.allocation),
                         order_.id.task, std::exchange(order_.spec.files, {}));
    }
    if (status.ok()) status = HearSignals();
    if (!status.ok()) return status;
    // A task does not begin when its agent has stopped it already.
    HearAgents();
    CheckTimes();
    return stopping_ ? absl::OkStatus() : Fork();
  }

  absl::Status HearSignals() {
    sigset_t signals;
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, nullptr);
    signals_ = Descriptor(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
    timer_ = Descriptor(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC));
    if (signals_.ok() && timer_.ok() && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0) {
      return absl::OkStatus();
    }
    return ErrnoStatus("set up", "its supervisor", errno);
  }

  absl::Status Fork() {
    int out[2], err[2], report[2];
    if (pipe2(out, O_CLOEXEC) != 0 || pipe2(err, O_CLOEXEC) != 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, report) != 0) {
      return ErrnoStatus("make", "its pipes", errno);
    }
    const Descriptor theirs[] = {Descriptor(out[1]), Descriptor(err[1]),
                                 Descriptor(report[1])};
    for (const int fd : {out[0], err[0]}) {
      fcntl(fd, F_SETFL, O_NONBLOCK);
      // Only the owner of a pipe can open it as /dev/stdout.
      std::ignore = fchown(fd, user_.uid, user_.gid);
    }
    const TaskLaunch launch = {getpid(), brand_, out[1], err[1], report[1]};
    const pid_t pid = fork();
    if (pid < 0) return ErrnoStatus("fork", "the task", errno);
    if (pid == 0) BecomeTask(order_, user_, launch);
    task_ = pid;
    report_ = Descriptor(report[0]);
    pump_.emplace(order_, std::array{Descriptor(out[0]), Descriptor(err[0])});
    return absl::OkStatus();
  }

  void Step() {
    Wait(std::min(kill_at_, lease_));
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
    std::vector<pollfd> entries = {{timer_.get(), POLLIN},
                                   {signals_.get(), POLLIN},
                                   {report_.get(), POLLIN},
                                   {kListenerFd, POLLIN}};
    for (const Descriptor& agent : agents_) {
      entries.push_back({agent.get(), POLLIN});
    }
    poll(entries.data(), entries.size(), -1);
  }

  void Accept() {
    while (true) {
      Descriptor agent(accept4(kListenerFd, nullptr, nullptr, SOCK_CLOEXEC));
      if (!agent.ok()) return;
      if (running_) SendTaskMessage(agent.get(), kRunningWord, "");
      if (agents_.size() == kAgentsMax) agents_.erase(agents_.begin());
      agents_.push_back(std::move(agent));
    }
  }

  void Tell(absl::string_view word, absl::string_view rest) {
    for (const Descriptor& agent : agents_) {
      SendTaskMessage(agent.get(), word, rest);
    }
  }

  void HearAgents() {
    Accept();
    std::erase_if(agents_, [this](const Descriptor& agent) {
      while (const auto message = ReceiveTaskMessage(agent.get())) {
        if (message->closed) return true;
        Obey(*message);
      }
      return false;
    });
  }

  void Obey(const TaskMessage& message) {
    const std::pair<std::string, std::string> rest =
        absl::StrSplit(message.rest, ' ');
    int64_t number = 0;
    if (message.word == kSignalWord) {
      Signal(SignalNumber(rest.first));
    } else if (message.word == kScriptWord && running_ && task_ != 0) {
      StartScript(message.file.get());
    } else if (message.word == kLeaseWord &&
               absl::SimpleAtoi(rest.first, &number)) {
      lease_ = Instant::FromNanoseconds(number);
    } else if (message.word == kStopWord && !told_to_stop_ &&
               absl::SimpleAtoi(rest.second, &number)) {
      told_to_stop_ = true;
      Stop({.kind = Kind::kStopped}, {rest.first, Nanoseconds(number)});
    }
  }

  void StartScript(int channel) {
    ForkScript(channel, {[this](const ProcessSpec& script, int out) {
                           return StartLikeTask(order_, user_, brand_, script,
                                                out);
                         },
                         [] {}});
  }

  void HearLaunch() {
    while (report_.ok()) {
      const auto message = ReceiveTaskMessage(report_.get());
      if (!message) return;
      if (message->closed) return OnLaunched();
      if (message->word == kNoteWord) Tell(kNoteWord, message->rest);
      if (message->word == kEndWord) {
        end_ = {.kind = Kind::kNoStart, .message = message->rest};
      }
    }
  }

  void OnLaunched() {
    report_ = Descriptor();
    running_ = end_.kind != Kind::kNoStart;
    if (running_) Tell(kRunningWord, "");
  }

  void TakeSignals() {
    signalfd_siginfo info = {};
    while (read(signals_.get(), &info, sizeof(info)) == sizeof(info)) {
      if (task_ == 0) continue;
      if (info.ssi_signo == SIGTERM) {
        Stop({.kind = Kind::kVanished,
              .message = "its supervisor was told to end"},
             order_.spec.stop);
      } else if (info.ssi_signo == kHomelessSignal &&
                 static_cast<pid_t>(info.ssi_pid) == getpid()) {
        Stop({.kind = Kind::kVanished, .message = "its directory was deleted"},
             {order_.spec.stop.signal, kHomelessTimeout});
      }
    }
  }

  void Signal(int number) const {
    if (task_ != 0 && number != 0) kill(task_, number);
  }

  // The first reason is the one that is told; the earliest time holds.
  void Stop(ProcessEnd reason, const StopPolicy& policy) {
    kill_at_ = std::min(
        kill_at_, clock_.Now() + std::min(policy.timeout, kStopTimeoutMax));
    if (std::exchange(stopping_, true)) return;
    if (end_.kind != Kind::kNoStart) end_ = std::move(reason);
    Signal(SignalNumber(policy.signal));
    Signal(SIGCONT);
  }

  void CheckTimes() {
    if (const Instant now = clock_.Now(); now >= lease_) {
      // The time to end counts from the lease, also on a host that has slept.
      StopPolicy policy = order_.spec.stop;
      policy.timeout = policy.timeout - (now - lease_);
      lease_ = Instant::Never();
      Stop({.kind = Kind::kLeaseOver}, policy);
    }
    if (clock_.Now() >= kill_at_) {
      kill_at_ = Instant::Never();
      Signal(SIGKILL);
    }
  }

  // The result is false when no child is left.
  bool Reap() {
    while (true) {
      siginfo_t child = {};
      if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return false;
      }
      if (child.si_pid == 0) return true;
      if (child.si_pid == task_) OnExit(child);
      waitpid(child.si_pid, nullptr, 0);
    }
  }

  // The task is a zombie still, so the number of its group is nobody else's.
  void OnExit(const siginfo_t& child) {
    kill(-task_, SIGKILL);
    task_ = 0;
    HearLaunch();
    if (end_.kind == Kind::kNoStart) return;
    end_.signal = child.si_code == CLD_EXITED ? 0 : child.si_status;
    end_.exit_code = end_.signal == 0 ? child.si_status : 128 + end_.signal;
  }

  // Orphans become children of this process, one generation after the other.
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

  TaskOrder order_;
  TaskUser user_;
  const PosixClock clock_;
  const uint64_t brand_ = NewBrand();
  Descriptor record_, signals_, timer_;
  Descriptor report_;  // see TaskLaunch
  std::vector<Descriptor> agents_;
  std::optional<Pump> pump_;
  pid_t task_ = 0;  // 0: there is none, or no more
  bool running_ = false;
  bool stopping_ = false;
  bool told_to_stop_ = false;
  Instant lease_;
  Instant kill_at_ = Instant::Never();
  ProcessEnd end_;
};

}  // namespace

void SuperviseIfAsked(int argc, char** argv) {
  if (argc < 2 || argv[1] != kSupervisorArgument) return;
  prctl(PR_SET_NAME, kSupervisorName);
  umask(0);
  auto order = DecodeOrder(ReadRest(STDIN_FILENO, kOrderBytesMax));
  // Standard output is /dev/null, which the task gets as its input.
  if (!order || dup2(STDOUT_FILENO, STDIN_FILENO) < 0 ||
      fcntl(kControlFd, F_SETFD, FD_CLOEXEC) != 0 ||
      fcntl(kListenerFd, F_SETFD, FD_CLOEXEC) != 0) {
    _exit(1);
  }
  Supervisor(*std::move(order)).Run();
  _exit(0);
}

}  // namespace jaco::env
