#include "jaco/env/posix/posix_processes.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/task_inputs.h"
#include "jaco/env/posix/task_logs.h"
#include "jaco/env/posix/task_probes.h"
#include "jaco/env/posix/task_protocol.h"
#include "jaco/env/posix/task_remains.h"

namespace jaco::env {
namespace {

// The pause before another look doubles from the first to the second.
constexpr Duration kLookAgainMin = Milliseconds(2);
constexpr Duration kLookAgainMax = Seconds(1);
constexpr size_t kSignalsWaitingMax = 16;
constexpr size_t kScriptsWaitingMax = 64;

bool IsPlainName(absl::string_view name) {
  return !name.empty() && name != "." && name != ".." &&
         name.find_first_of(absl::string_view("/\0", 2)) == name.npos;
}

bool SendStop(int socket, const StopPolicy& policy) {
  return SendTaskMessage(
      socket, kStopWord,
      absl::StrCat(policy.signal, " ", policy.timeout.nanoseconds()));
}

// A supervisor needs no variable but those that find the program's libraries.
std::vector<std::string> LoaderVariables() {
  const char* const path = getenv("LD_LIBRARY_PATH");
  if (path == nullptr) return {};
  return {absl::StrCat("LD_LIBRARY_PATH=", path)};
}

// One process from Start or Attach to its end. Whether its supervisor lives is
// told by the lock of the control directory, and the end of the connection to
// it is the cue to look there.
class Follower : public std::enable_shared_from_this<Follower> {
 public:
  struct Outside {
    std::string root;
    PosixEventLoop* loop = nullptr;
    absl::AnyInvocable<void(absl::string_view)> note;
  };

  // Without a spec the process is only followed.
  Follower(Outside* outside, ProcessId id, std::optional<ProcessSpec> spec,
           Processes::Observer observer)
      : outside_(*outside),
        id_(std::move(id)),
        control_path_(ControlPath(outside_.root, id_.allocation, id_.task)),
        spec_(std::move(spec)),
        observer_(std::move(observer)),
        socket_(outside_.loop->io_context()) {}

  void Begin() { After(Duration(), &Follower::Look); }

  void Stop(const StopPolicy& policy) {
    if (!stop_) stop_ = policy;
    Flush();
  }
  void Signal(absl::string_view signal) {
    if (signals_.size() < kSignalsWaitingMax) signals_.emplace_back(signal);
    Flush();
  }
  void Renew(Instant lease) {
    if (spec_) spec_->lease = lease;
    lease_ = lease;
    Flush();
  }
  void Script(Descriptor order) {
    if (order.ok() && scripts_.size() < kScriptsWaitingMax) {
      scripts_.push_back(std::move(order));
    }
    Flush();
  }
  // Runs `step` when the supervisor has written the files of the start, with
  // true; with false when the process has ended without having run.
  void WhenStarted(absl::AnyInvocable<void(bool)> step) {
    if (has_run_) return step(true);
    after_start_.push_back(std::move(step));
  }

 private:
  using Kind = ProcessEnd::Kind;

  void After(Duration delay, void (Follower::*step)()) {
    outside_.loop->After(delay, [weak = weak_from_this(), step] {
      if (const auto self = weak.lock()) ((*self).*step)();
    });
  }

  void LookAgain() {
    After(pause_, &Follower::Look);
    pause_ = std::min(pause_ * 2, kLookAgainMax);
  }

  void Look() {
    if (!IsPlainName(id_.allocation) || !IsPlainName(id_.task) ||
        id_.task == "alloc") {
      return End(Kind::kNoStart, "its name is not fit for a directory");
    }
    const Descriptor control = OpenControl();
    if (!control.ok()) return OnNoControl(errno);
    const bool is_free = flock(control.get(), LOCK_EX | LOCK_NB) == 0;
    const auto last = ReadLastRecord(control.get());
    if (!last.ok()) return LookAgain();
    if (*last && (*last)->attempt > id_.attempt) {
      return End(Kind::kVanished, "a later attempt has been started");
    }
    if (is_free) return Settle(control.get(), *last);
    Descriptor connection = ConnectToSupervisor(control.get(), id_.attempt);
    if (!connection.ok()) return LookAgain();
    Listen(std::move(connection));
  }

  Descriptor OpenControl() const {
    if (spec_) {
      mkdir(ControlPath(outside_.root, id_.allocation, "").c_str(), 0700);
      if (mkdir(control_path_.c_str(), 0700) != 0 && errno != EEXIST) return {};
    }
    return OpenDirectoryAt(AT_FDCWD, control_path_);
  }

  void OnNoControl(int error) {
    if (error == EMFILE || error == ENFILE || error == ENOMEM) {
      return LookAgain();
    }
    if (spec_) {
      return End(Kind::kNoStart,
                 ErrnoStatus("make", control_path_, error).message());
    }
    if (error != ENOENT) return LookAgain();
    Settle(-1, std::nullopt);
  }

  // No supervisor lives, and none can begin.
  void Settle(int control, const std::optional<TaskRecord>& last) {
    const bool was_begun = last && last->attempt == id_.attempt;
    if (was_begun && last->end) return End(*last->end);
    if (told_end_) return End(*told_end_);
    if (last && !last->end && KillBranded(last->brand)) return LookAgain();
    if (was_begun || has_met_) {
      return End(Kind::kVanished,
                 "its supervisor was killed, or the host was restarted");
    }
    if (!spec_) return End(Kind::kUnknown, "");
    if (stop_) return End(Kind::kStopped, "");
    const absl::Status spawned = Spawn(control);
    if (!spawned.ok()) End(Kind::kNoStart, spawned.message());
  }

  // The supervisor inherits the lock with `control`.
  absl::Status Spawn(int control) {
    const Descriptor listener = ListenForAgent(control, id_.attempt);
    Descriptor connection;
    if (listener.ok()) connection = ConnectToSupervisor(control, id_.attempt);
    if (!connection.ok()) {
      return ErrnoStatus("make a socket in", control_path_, errno);
    }
    const Descriptor order(memfd_create("order", MFD_CLOEXEC));
    if (!order.ok() ||
        !WriteAll(order.get(), EncodeOrder({outside_.root, id_, *spec_})) ||
        lseek(order.get(), 0, SEEK_SET) != 0) {
      return ErrnoStatus("write", "the order of its supervisor", errno);
    }
    const auto pid = SpawnSelf(
        {kSupervisorName, std::string(kSupervisorArgument), id_.allocation,
         id_.task},
        LoaderVariables(), {order.get(), -1, -1, control, listener.get()});
    if (!pid.ok()) return pid.status();
    child_ = *pid;
    Listen(std::move(connection));
    return absl::OkStatus();
  }

  void Listen(Descriptor connection) {
    boost::system::error_code error;
    socket_.assign(connection.get(), error);
    spec_.reset();
    has_met_ = true;
    if (error) return LookAgain();
    connection.Release();
    pause_ = kLookAgainMin;
    stop_sent_ = false;
    Flush();
    Await();
  }

  void Await() {
    socket_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                       [weak = weak_from_this()](boost::system::error_code) {
                         if (const auto self = weak.lock()) self->Hear();
                       });
  }

  void Hear() {
    while (const auto message = ReceiveTaskMessage(socket_.native_handle())) {
      if (message->closed) {
        boost::system::error_code ignored;
        socket_.close(ignored);
        return LookAgain();
      }
      if (message->word == kNoteWord) outside_.note(message->rest);
      if (message->word == kEndWord) told_end_ = DecodeEnd(message->rest);
      if (message->word == kRunningWord) {
        outside_.loop->Post([weak = weak_from_this()] {
          if (const auto self = weak.lock()) self->TellRunning();
        });
      }
    }
    Await();
  }

  void TellRunning() {
    has_run_ = true;
    for (auto& step : std::exchange(after_start_, {})) step(true);
    if (observer_.running) std::exchange(observer_.running, nullptr)();
  }

  void Flush() {
    if (!socket_.is_open() || flush_waits_ || SendWaiting()) return;
    flush_waits_ = true;
    After(kLookAgainMax, &Follower::FlushAgain);
  }

  void FlushAgain() {
    flush_waits_ = false;
    Flush();
  }

  // The result is false when the supervisor takes no more for now.
  bool SendWaiting() {
    const int fd = socket_.native_handle();
    if (lease_ &&
        !SendTaskMessage(fd, kLeaseWord, absl::StrCat(lease_->nanoseconds()))) {
      return false;
    }
    lease_.reset();
    for (; !signals_.empty(); signals_.pop_front()) {
      if (!SendTaskMessage(fd, kSignalWord, signals_.front())) return false;
    }
    for (; !scripts_.empty(); scripts_.pop_front()) {
      if (!SendTaskMessage(fd, kScriptWord, "", scripts_.front().get())) {
        return false;
      }
    }
    if (stop_ && !stop_sent_) stop_sent_ = SendStop(fd, *stop_);
    return !stop_ || stop_sent_;
  }

  void End(Kind kind, absl::string_view message) {
    End({.kind = kind,
         .message = std::string(message),
         .time = PosixClock().WallNow()});
  }

  // The observer is told in a turn of its own, when the lock is free again.
  void End(ProcessEnd end) {
    told_end_ = std::move(end);
    After(Duration(), &Follower::TellEnd);
  }

  void TellEnd() {
    if (child_ != 0 && waitpid(child_, nullptr, WNOHANG) == 0) {
      After(pause_, &Follower::TellEnd);
      pause_ = std::min(pause_ * 2, kLookAgainMax);
      return;
    }
    observer_.running = nullptr;
    for (auto& step : std::exchange(after_start_, {})) step(false);
    std::exchange(observer_.ended, nullptr)(*std::move(told_end_));
  }

  Outside& outside_;
  const ProcessId id_;
  const std::string control_path_;
  std::optional<ProcessSpec> spec_;  // while the process may have to be started
  Processes::Observer observer_;
  boost::asio::posix::stream_descriptor socket_;
  Duration pause_ = kLookAgainMin;
  pid_t child_ = 0;       // the supervisor, if this program has started it
  bool has_met_ = false;  // a supervisor was there
  bool has_run_ = false;
  std::vector<absl::AnyInvocable<void(bool)>> after_start_;
  std::optional<ProcessEnd> told_end_;
  // The next are on their way to the supervisor.
  std::optional<StopPolicy> stop_;
  bool stop_sent_ = false;
  std::optional<Instant> lease_;
  std::deque<std::string> signals_;
  std::deque<Descriptor> scripts_;
  bool flush_waits_ = false;
};

class PosixProcesses final : public Processes {
 public:
  PosixProcesses(PosixProcessesOptions options, PosixEventLoop* loop,
                 Disk* disk, Logger* logger)
      : task_user_(geteuid() == 0 ? options.task_user : ""),
        disk_(disk),
        logger_(logger),
        outside_{std::move(options.root), loop,
                 [this](absl::string_view note) {
                   if (!std::exchange(has_noted_, true)) Warn(note);
                 }},
        probes_(loop) {}

  std::string DirectoryOf(absl::string_view allocation) const override {
    return AllocationPath(outside_.root, allocation);
  }

  void Start(const ProcessId& id, ProcessSpec spec,
             Observer observer) override {
    if (spec.user.empty()) spec.user = task_user_;
    Follow(id, std::move(spec), std::move(observer));
  }
  void Attach(const ProcessId& id, Observer observer) override {
    Follow(id, std::nullopt, std::move(observer));
  }

  void Stop(const ProcessId& id, const StopPolicy& policy) override {
    if (Follower* follower = Find(id)) follower->Stop(policy);
  }
  void Signal(const ProcessId& id, absl::string_view signal) override {
    if (Follower* follower = Find(id)) follower->Signal(signal);
  }
  void Renew(const ProcessId& id, Instant lease) override {
    if (Follower* follower = Find(id)) follower->Renew(lease);
  }

  void ReadLog(
      absl::string_view allocation, absl::string_view task, LogRange range,
      absl::AnyInvocable<void(absl::StatusOr<LogPiece>)> done) override {
    const auto piece = std::make_shared<LogPiece>();
    disk_->Submit(
        Lane::kLog,
        [piece, range, is_fit = IsPlainName(allocation) && IsPlainName(task),
         place = LogPlace{DirectoryOf(allocation),
                          ControlPath(outside_.root, allocation, task),
                          std::string(task), range.is_stderr}](FileSystem&) {
          if (is_fit) *piece = ReadTaskLog(place, range);
          return absl::OkStatus();
        },
        [piece, alive = std::weak_ptr(alive_),
         done = std::move(done)](const absl::Status&) mutable {
          if (!alive.expired()) done(std::move(*piece));
        });
  }

  // A process that has ended needs no files: the next is given its own.
  void Write(const ProcessId& id, std::vector<TaskFile> files,
             absl::AnyInvocable<void(absl::Status)> done) override {
    auto submit = [this, id, files = std::move(files),
                   done = std::move(done)](bool runs) mutable {
      disk_->Submit(
          Lane::kLog,
          [runs, directory = DirectoryOf(id.allocation), task = id.task,
           files = std::move(files)](FileSystem&) {
            return runs ? WriteTaskFiles(directory, task, files)
                        : absl::OkStatus();
          },
          [alive = std::weak_ptr(alive_),
           done = std::move(done)](absl::Status status) mutable {
            if (!alive.expired()) done(std::move(status));
          });
    };
    Follower* const follower = Find(id);
    if (follower == nullptr) return submit(false);
    follower->WhenStarted(std::move(submit));
  }

  void Ask(const ProcessId& id, Probe probe,
           absl::AnyInvocable<void(ProbeResult)> done) override {
    if (probe.kind != Probe::Kind::kScript) {
      return probes_.Connect(probe, std::move(done));
    }
    Descriptor order = probes_.OrderScript(probe, std::move(done));
    if (Follower* follower = Find(id)) follower->Script(std::move(order));
  }

  void Remove(absl::string_view allocation,
              absl::AnyInvocable<void()> done) override {
    disk_->Submit(
        Lane::kSnapshot,
        [is_fit = IsPlainName(allocation), files = DirectoryOf(allocation),
         records = ControlPath(outside_.root, allocation, "")](FileSystem&) {
          if (!is_fit) return absl::OkStatus();
          RemoveRecordsAndTasks(records);
          return RemoveTree(files) ? absl::OkStatus()
                                   : ErrnoStatus("delete", files, errno);
        },
        [this, alive = std::weak_ptr(alive_),
         done = std::move(done)](const absl::Status& status) mutable {
          if (alive.expired()) return;
          if (!status.ok()) Warn(status.message());
          done();
        });
  }

 private:
  void Follow(const ProcessId& id, std::optional<ProcessSpec> spec,
              Observer observer) {
    observer.ended =
        [this, id, ended = std::move(observer.ended)](ProcessEnd end) mutable {
          followers_.erase(id);
          if (ended) ended(std::move(end));
        };
    auto& follower = followers_[id];
    follower = std::make_shared<Follower>(&outside_, id, std::move(spec),
                                          std::move(observer));
    follower->Begin();
  }

  Follower* Find(const ProcessId& id) {
    const auto found = followers_.find(id);
    return found == followers_.end() ? nullptr : found->second.get();
  }

  void Warn(absl::string_view message) {
    logger_->Write(LogLevel::kWarning, "tasks", message);
  }

  const std::string task_user_;
  Disk* const disk_;
  Logger* const logger_;
  Follower::Outside outside_;
  Probes probes_;
  bool has_noted_ = false;
  std::map<ProcessId, std::shared_ptr<Follower>> followers_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// The connections to all supervisors below `root`.
std::vector<Descriptor> ConnectToAll(const std::string& root) {
  std::vector<Descriptor> connections;
  const Descriptor all = OpenDirectoryAt(AT_FDCWD, root + "/tasks");
  for (const std::string& allocation : NamesIn(all.get())) {
    const Descriptor tasks = OpenDirectoryAt(all.get(), allocation);
    for (const std::string& task : NamesIn(tasks.get())) {
      const Descriptor control = OpenDirectoryAt(tasks.get(), task);
      for (const std::string& name : NamesIn(control.get())) {
        if (!absl::EndsWith(name, ".socket")) continue;
        Descriptor connection = ConnectToSupervisor(
            control.get(),
            static_cast<uint32_t>(strtoul(name.c_str(), nullptr, 10)));
        if (connection.ok()) connections.push_back(std::move(connection));
      }
    }
  }
  return connections;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Processes>> OpenPosixProcesses(
    PosixProcessesOptions options, PosixEventLoop* loop, Disk* disk,
    Logger* logger) {
  char real[PATH_MAX];
  if (realpath(options.root.c_str(), real) == nullptr) {
    return ErrnoStatus("find", options.root, errno);
  }
  options.root = real;
  // Other users pass alloc/ to the directories of their allocations.
  const std::pair<std::string, mode_t> directories[] = {
      {options.root + "/alloc", geteuid() == 0 ? 0711 : 0700},
      {options.root + "/tasks", 0700}};
  for (const auto& [path, mode] : directories) {
    if ((mkdir(path.c_str(), mode) != 0 && errno != EEXIST) ||
        chmod(path.c_str(), mode) != 0) {
      return ErrnoStatus("make", path, errno);
    }
  }
  if (fsync(OpenDirectoryAt(AT_FDCWD, options.root).get()) != 0) {
    return ErrnoStatus("sync", options.root, errno);
  }
  return std::make_unique<PosixProcesses>(std::move(options), loop, disk,
                                          logger);
}

void StopAllTasks(const std::string& root, const StopPolicy& policy) {
  const PosixClock clock;
  const Instant until = clock.Now() + policy.timeout + Seconds(1);
  const std::vector<Descriptor> connections = ConnectToAll(root);
  for (const Descriptor& connection : connections) {
    SendStop(connection.get(), policy);
  }
  for (const Descriptor& connection : connections) {
    pollfd hangup = {connection.get(), POLLRDHUP};
    poll(&hangup, 1,
         static_cast<int>(
             std::max<int64_t>(0, (until - clock.Now()).milliseconds())));
  }
}

}  // namespace jaco::env
